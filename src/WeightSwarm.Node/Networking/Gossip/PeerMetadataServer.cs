using System.Collections.Concurrent;
using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Disks;
using WeightSwarm.V1;
using RecordKind = WeightSwarm.Core.Protocol.Records.RecordKind;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Transfers metadata and attached files by hash, in chunks over the gossip streams. Serves peers' requests, and passes
/// incoming chunks to the tasks waiting for them.
/// </summary>
public sealed class PeerMetadataServer(
    NodeStore store, SwarmHandle swarm, AttachedFileGate gate, AttachedFileThrottle throttle)
{
    internal const int PartBytes = 128 * 1024;

    private readonly ConcurrentDictionary<ChunkRequest, TaskCompletionSource<ContentPart>> _waiting = [];
    private volatile CatalogueEntry? _lastAttached;

    private readonly record struct ChunkRequest(NodeId Peer, Hash256 Hash, long Offset);

    /// <summary>Serves a peer's chunk request on a pool thread, since it may read and hash a whole file.</summary>
    internal void Serve(ContentGet get, Action<Frame> send)
    {
        if (!Hash256.TryRead(get.Hash.Span, out var hash)) return;
        _ = Task.Run(async () => send(new Frame { ContentPart = await CreatePartAsync(hash, get) }));
    }

    /// <summary>
    /// Passes a chunk to the task that requested it from this peer. Returns false, dropping it, if there is none.
    /// </summary>
    internal bool TryDeliver(NodeId peer, ContentPart part) =>
        Hash256.TryRead(part.Hash.Span, out var hash) &&
        _waiting.TryRemove(new(peer, hash, (long)part.Offset), out var waiter) && waiter.TrySetResult(part);

    /// <summary>Waits for a chunk that was requested from a peer; null on timeout.</summary>
    /// <remarks>After a cancellation the reply is still expected, so that the peer is not penalised for it.</remarks>
    internal Task<ContentPart?> WaitAsync(
        NodeId peer, Hash256 hash, long offset, TimeSpan timeout, CancellationToken cancellation) =>
        ExpectAsync(new ChunkRequest(peer, hash, offset), timeout).WaitAsync(cancellation);

    /// <summary>Whether a hash is that of an entry's own manifest, .torrent or proof, which are not limited.</summary>
    internal static bool IsTorrentMetadata(CatalogueEntry entry, Hash256 hash) =>
        entry.ManifestHash == hash || entry.MetainfoHash == hash || entry.ProofHash == hash;

    private async Task<ContentPart?> ExpectAsync(ChunkRequest request, TimeSpan timeout)
    {
        var waiter = _waiting[request] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            return await waiter.Task.WaitAsync(timeout);
        }
        catch (TimeoutException)
        {
            // A later request for the same chunk may have replaced this waiter.
            _waiting.TryRemove(KeyValuePair.Create(request, waiter));
            return null;
        }
    }

    /// <summary>
    /// Finds a model of the current network that the file belongs to. Other files are not served, because they may come
    /// from a private network that this node was in before.
    /// </summary>
    private async Task<CatalogueEntry?> FindOwnerAsync(Hash256 hash)
    {
        var local = store.Entries.Snapshot.Values;
        var offered = await swarm.QueryAsync(
            core => ListOffered(core, local, entry => !entry.Attachments.IsEmpty || IsTorrentMetadata(entry, hash)),
            CancellationToken.None);
        if (offered.Find(entry => IsTorrentMetadata(entry, hash)) is { } owner) return owner;
        // The search covers every commit and reads the disk, and a peer asks for one model's chunks in a row.
        var last = _lastAttached?.ModelId;
        var found = offered.Find(entry => entry.ModelId == last && HasAttached(entry))
            ?? offered.Find(RefersToHash) ?? offered.Find(HasAttached);
        if (found is not null) return _lastAttached = found;
        return (await swarm.QueryAsync(ListProposedCommits, CancellationToken.None)).Find(HasAttached);

        bool RefersToHash(CatalogueEntry entry) =>
            entry.Attachments.Any(commit => commit.ManifestHash == hash || commit.ProofHash == hash);

        bool HasAttached(CatalogueEntry entry) => entry.Attachments
            .SelectMany(commit => store.Content.Attachments.List(entry, commit)).Any(content => content.Hash == hash);
    }

    /// <summary>Lists this node's proposals for catalogued models, of which it may store no part.</summary>
    private static List<CatalogueEntry> ListProposedCommits(SwarmCore? core)
    {
        if (core?.View is not { } view) return [];
        var proposed = core.ListRecords(record => record.Kind == RecordKind.Proposal && record.Author == core.Self)
            .Select(record => RecordBodyCodec.MapProposal(record).Entry);
        return [.. proposed.Where(entry => view.Find(entry.ModelId) is not null)];
    }

    private static List<CatalogueEntry> ListOffered(
        SwarmCore? core, IEnumerable<CatalogueEntry> local, Func<CatalogueEntry, bool> matches)
    {
        if (core?.View is not { } view) return [];
        var unlisted = local.Where(entry => matches(entry) && view.Find(entry.ModelId) is null).Where(entry =>
            core.FindWithdrawal(entry.ModelId) is (_, false)
            || core.FindRecord(RecordKey.Create(core.Self, RecordKind.Proposal, entry.ModelId.ToArray())) is not null);
        return [.. view.Models.Select(model => model.Entry).Where(matches), .. unlisted];
    }

    private async Task<ContentPart> CreatePartAsync(Hash256 hash, ContentGet get)
    {
        var offset = (long)Math.Min(get.Offset, long.MaxValue);
        var part = new ContentPart { Hash = get.Hash, Offset = (ulong)offset };
        if (store.Content.GetSize(hash) is not { } size || offset >= size) return part;
        if (await FindOwnerAsync(hash) is not { } owner) return part;
        var length = (int)Math.Min(get.MaxBytes is > 0 and < PartBytes ? get.MaxBytes : PartBytes, size - offset);
        if (!IsTorrentMetadata(owner, hash))
        {
            if (gate.TryAdmit(size, length) is not { } onMoved) return new ContentPart(part) { Paused = true };
            length = await throttle.TakeChunkAsync(length);
            onMoved(length);
        }
        try
        {
            // A transfer starts with the first chunk, so the file is verified once for each.
            using var file = offset == 0 ? store.Content.Open(hash) : File.OpenRead(store.Content.GetPath(hash));
            if (file is null || offset >= file.Length) return part;
            var bytes = new byte[Math.Min(length, file.Length - offset)];
            file.Position = offset;
            file.ReadExactly(bytes);
            (part.Total, part.Data) = ((ulong)file.Length, UnsafeByteOperations.UnsafeWrap(bytes));
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The peer asks another node.
        }
        return part;
    }
}
