using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Gets the pieces for a restore: from this node's disks, and the rest from other nodes. Its methods throw
/// <see cref="CommandException"/> if no data arrives in time, or a disk is full or faulty.
/// </summary>
public sealed class RestorePieceFetcher(
    OwnDisks disks, IReadOnlyReplicaTable table, MemberFetchFactory members, SwarmHandle swarm,
    IncompleteRestoreExplainer explainer, Clock clock)
{
    private static readonly TimeSpan _statusInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Lists where this node stores a model, so that whole files can be copied.</summary>
    public IEnumerable<StoredExtent> ListExtents(Hash256 model) =>
        table.Find(model) is { } replica ? StoredExtent.List(replica) : [];

    /// <summary>Passes pieces to a receiver that writes them elsewhere, or only checks them.</summary>
    internal async Task ReadAsync(
        ModelReader reader, ModelContent content, IReadOnlyList<int> pieces, IPieceSink sink,
        CancellationToken cancellation)
    {
        var isKnown = await IsKnownToNetworkAsync(content, cancellation);
        var options = new ReadOptions(sink.NeedsOrder) { MayFetch = () => isKnown, ReaderVerifiesFiles = true };
        await using var read = reader.Open(content, pieces, options, cancellation);
        while (!read.IsComplete)
        {
            var next = await read.NextAsync(_statusInterval);
            var status = read.Status;
            if (status is not null) await sink.ReportAsync(status.Value, cancellation);
            if (next is { } piece) await sink.WriteAsync(piece, cancellation);
            else if (status is null) throw explainer.ExplainLocalOnly(content, read.Missing);
            else if (status.Value.IdleMs > swarm.Timings.RestoreTimeoutMs)
                throw await explainer.ExplainStallAsync(
                    content, status.Value, read.FoundDamage, sink.StagingFolder, cancellation);
        }
    }

    /// <summary>
    /// Writes the pieces of the selected files to a staging folder, and returns the bytes downloaded. The engine writes
    /// there directly, which takes half the CPU time of a buffer.
    /// </summary>
    internal async Task<long> FetchAsync(
        RestoreFileSelection selection, RestoreStagingFolder staging, Action<RestoreProgress> report,
        CancellationToken cancellation)
    {
        var (content, wasEmpty) = (selection.Content, staging.GetAllocatedBytes() == 0);
        var isOwnCopyDamaged = false;
        var missing = await CopyLocalAsync();
        if (missing.Count == 0) return 0;
        if (!await IsKnownToNetworkAsync(content, cancellation))
        {
            if (wasEmpty) staging.Delete();
            throw explainer.ExplainLocalOnly(content, missing);
        }

        var slices = SliceSet.Create(missing.Select(content.Entry.GetSliceIndex).Distinct());
        await using var fetch = await members.StartAsync(content, [], () => slices, usesOrigin: true, cancellation);
        var download = new RestoreDownloader(fetch, selection.ToTorrent(), staging, clock, report);
        var isDone = await download.DownloadAsync(
            TimeSpan.FromMilliseconds(swarm.Timings.RestoreTimeoutMs), cancellation);
        // This node may have fetched the rest for itself, or got a disk back, in the meantime.
        if (isDone || await CopyLocalAsync() is []) return download.FetchedBytes;
        var status = new FetchStatus(download.Peers, 0, download.IdleMs, download.ReceivedCorruptPiece);
        throw await explainer.ExplainStallAsync(content, status, isOwnCopyDamaged, staging.Folder, cancellation);

        async Task<IReadOnlyList<int>> CopyLocalAsync()
        {
            var source = disks.Open(content);
            var copier = new LocalPieceCopier(source, selection, staging, report)
            {
                Extents = ListExtents(content.Entry.ModelId),
            };
            var lacking = await copier.CopyAsync(cancellation);
            isOwnCopyDamaged |= source.FoundDamage;
            return lacking;
        }
    }

    /// <summary>Whether the model is catalogued or proposed, so that other nodes may have it.</summary>
    private async Task<bool> IsKnownToNetworkAsync(ModelContent content, CancellationToken cancellation) =>
        (await swarm.GetSourceSnapshotAsync(content.Entry.ModelId, cancellation))?.View?.Find(content.Entry.ModelId)
            is not null;
}
