using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// Downloads model data that an HTTP client has requested and this node lacks. The data is stored like any other
/// replica: in complete model slices, within the donated space, and deleted when the network no longer needs it.
/// </summary>
internal sealed class OnDemandFetcher(
    ReplicaWorkQueue queue, ReplicaTable table, DonationLedger ledger, TorrentEngineHost host, SwarmCoreWorkQueue inbox,
    DownloadOriginTracker origins, AwaitedModelTracker wants, Clock clock)
{
    private const int PrioritisedPieces = 16;

    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50),
        _deadlineStep = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Starts fetching the missing model slices that cover a byte range; returns null if none is missing. The model is
    /// marked as in demand until the result is disposed.
    /// </summary>
    /// <exception cref="ModelEndpointException">No source is online, there is no space, or fetching is not
    /// allowed.</exception>
    internal async Task<IDisposable?> RequestAsync(ServedModelFile file, ByteRange range, HttpContext context)
    {
        var cancellation = context.RequestAborted;
        var entry = file.Content.Entry;
        // The model may have been catalogued a moment ago.
        if (table.FindShared(entry) is null) await queue.ReconcileAsync().WaitAsync(cancellation);
        var replica = table.FindShared(entry);
        var (first, last) =
            (entry.GetSliceIndex(file.GetPieceAt(range.First)), entry.GetSliceIndex(file.GetPieceAt(range.Last)));
        var missing = Enumerable.Range(first, last - first + 1)
            .Where(slice => replica?[slice] != SliceState.Held).ToList();
        if (missing.Count == 0) return null;
        if (CrossSiteRequestDetector.HasUnknownSource(context.Request))
            throw new ModelEndpointException(
                StatusCodes.Status403Forbidden, "",
                $"{file.File.Path} is incomplete on this node, and requests from a browser cannot start a download; " +
                $"use a download tool such as curl");
        await CheckSourcesAsync(file, missing, cancellation);
        CheckSpace(file, replica, missing.Where(slice => replica?[slice] is null or SliceState.Missing));
        foreach (var slice in missing) inbox.Post(new CoreInput.FetchRequested(entry, slice));
        return wants.AddInterest(entry.ModelId);
    }

    /// <summary>
    /// Throws if the owner has declined the model or, when <paramref name="needsSource"/> is set, if neither a peer nor
    /// the model's download origin can supply the piece.
    /// </summary>
    /// <exception cref="ModelEndpointException">There is no source, or the owner has declined the model.</exception>
    internal Task CheckAsync(ServedModelFile file, int piece, bool needsSource, CancellationToken cancellation) =>
        CheckSourcesAsync(file, needsSource ? [file.Content.Entry.GetSliceIndex(piece)] : [], cancellation);

    /// <summary>
    /// Whether a piece will never arrive, because the model is no longer shared or is seeded from the user's own files
    /// and they have changed.
    /// </summary>
    internal bool IsUnobtainable(ServedModelFile file, int piece) =>
        table.Models.TryGetValue(file.Content.Entry.ModelId, out var replica)
        && (replica != table.FindShared(file.Content.Entry)
            || replica.InPlace && replica[replica.Entry.GetSliceIndex(piece)] != SliceState.Held);

    /// <summary>Waits for a piece; returns false on timeout.</summary>
    internal async Task<bool> WaitForPieceAsync(
        ServedModelFile file, int piece, TimeSpan timeout, CancellationToken cancellation)
    {
        var model = file.Content.Entry.ModelId;
        var slice = file.Content.Entry.GetSliceIndex(piece);
        // Retry a fetch that could not start earlier or has since been cancelled.
        inbox.Post(new CoreInput.FetchRequested(file.Content.Entry, slice));
        await PrioritiseAsync(file, piece, cancellation);
        using var timer = new PeriodicTimer(_pollInterval, clock.Time);
        for (var waited = TimeSpan.Zero; waited < timeout; waited += _pollInterval)
        {
            await timer.WaitForNextTickAsync(cancellation);
            if (table.GetSliceState(model, slice).Held || table.HasPiece(model, piece)) return true;
        }
        return false;
    }

    /// <summary>Flushes received pieces to their files, and prioritises the next ones.</summary>
    private async Task PrioritiseAsync(ServedModelFile file, int piece, CancellationToken cancellation)
    {
        var model = file.Content.Entry.ModelId;
        if (table.Models.GetValueOrDefault(model) is not { Key: { Length: > 0 } key } replica) return;
        try
        {
            await host.Engine.FlushAsync(key, cancellation);
            var end = Math.Min(piece + PrioritisedPieces, file.Layout.FirstPiece + file.Layout.Pieces);
            // A deadline makes the engine fetch even an unwanted piece, which could write to an unreserved slice or a
            // shared file.
            for (var next = piece; next < end; next++)
                if (replica[replica.Entry.GetSliceIndex(next)] == SliceState.Fetching && !replica.Pieces.Has(next))
                    await host.Engine.SetPieceDeadlineAsync(
                        key, next, (next - piece + 1) * _deadlineStep, cancellation);
        }
        catch (TorrentEngineException)
        {
            // The model was just removed from the engine, or had a file error. The replica loop handles both.
        }
    }

    private async Task CheckSourcesAsync(ServedModelFile file, List<int> slices, CancellationToken cancellation)
    {
        var entry = file.Content.Entry;
        var (sourceless, isDeclined) = await inbox.QueryAsync(
            core => (
                ModelSourcePeerFinder.GetSlicesWithoutSource(core, entry.ModelId),
                core?.Declines.FindMatchingRule(entry) is not null),
            cancellation);
        if (isDeclined)
            throw new ModelEndpointException(
                StatusCodes.Status403Forbidden, "",
                $"the owner of this node has declined {entry.Model}, so it is not fetched; `weightswarm declined` "
                    + "lists the rules");
        if (slices.Exists(sourceless.Contains) && !origins.IsUsable(entry))
            throw ModelEndpointException.Unavailable(
                $"{file.File.Path} of {entry.Model} is incomplete on this node, and no online node has the rest; see " +
                $"`weightswarm why {ShellQuoting.Quote(entry.Model)}`");
    }

    private void CheckSpace(ServedModelFile file, LocalReplica? replica, IEnumerable<int> slices)
    {
        var entry = file.Content.Entry;
        var bytes = slices.Sum(entry.GetSliceBytes);
        if (bytes == 0) return;
        if (replica is { InPlace: true })
            throw CreateNoSpaceError(
                $"{entry.Model} is shared from the node owner's own folder, which is never written to");
        var available = ledger.GetStatus().Where(d => d.AcceptsSlices)
            .Sum(d => d.AvailableBytes + table.GetReclaimableBytes(d.Donation.Id));
        if (available < bytes)
            throw CreateNoSpaceError(
                $"{ByteSize.Format(bytes)} of {file.File.Path} is missing on this node, and its donations have only " +
                $"{ByteSize.Format(available)} of free space: donate more with `weightswarm donate SIZE`");

        ModelEndpointException CreateNoSpaceError(string reason) => new(
            StatusCodes.Status507InsufficientStorage, "",
            $"{reason}; or fetch it into a folder with `weightswarm restore {ShellQuoting.Quote(entry.Model)} DIR`");
    }
}
