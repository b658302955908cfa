using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Downloads model data that an HTTP client has requested and this node lacks. The data is stored as complete slices in
/// donated space, and counts as an evictable cache rather than as replicas.
/// </summary>
public sealed class OnDemandFetcher(
    ReplicaWorkQueue queue, IReadOnlyReplicaTable table, DonationLedger ledger, TorrentEngineHost host,
    SwarmHandle swarm, OriginRegistry origins, WorkPauseGate gate, Clock clock) : IDisposable
{
    // The engine postpones a piece whose deadline is more than a second away, so the steps are small.
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50),
        _deadlineStep = TimeSpan.FromMilliseconds(20);

    private readonly ConditionalWeakTable<IReadOnlyReplica, PieceRequestQueue> _requests = [];
    // Deadlines are relative to the time of each call, so two series of calls must not overlap.
    private readonly SemaphoreSlim _prioritising = new(1);

    /// <summary>Starts a read of a byte range, and the fetches of the missing slices that cover it.</summary>
    /// <exception cref="ModelEndpointException">No source is online, there is no space, the node is paused, or fetching
    /// is not allowed.</exception>
    internal async Task<ActiveRangeRead> RequestAsync(ServedModelFile file, ByteRange range, HttpContext context)
    {
        var read = new ActiveRangeRead(swarm, file, range);
        try
        {
            await FetchAsync(read, context);
            return read;
        }
        catch
        {
            read.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Throws if a piece cannot arrive: the node is paused, the owner has declined the model, or there is no space.
    /// With <paramref name="needsSource"/>, also throws if neither a peer nor the model's origin can supply it.
    /// </summary>
    /// <returns>Whether the piece has to wait for space that other readers are using.</returns>
    /// <exception cref="ModelEndpointException">The piece cannot arrive.</exception>
    internal async Task<bool> CheckAsync(
        ActiveRangeRead read, int piece, bool needsSource, CancellationToken cancellation)
    {
        var slice = read.Entry.GetSliceIndex(piece);
        CheckPause(read.File, piece, piece);
        await CheckSourcesAsync(read.File, needsSource ? [slice] : [], cancellation);
        return await CheckSpaceAsync(read, [slice], cancellation);
    }

    /// <summary>
    /// Whether a piece will never arrive: this node no longer shares the model, or the piece is missing from the user's
    /// own files, which this node never repairs.
    /// </summary>
    internal bool IsUnobtainable(ServedModelFile file, int piece) =>
        table.Find(file.Content.Entry.ModelId) is { } replica
        && (replica != table.FindShared(file.Content.Entry)
            || (replica.InPlace && replica[replica.Entry.GetSliceIndex(piece)] != SliceState.Held));

    /// <summary>Waits until a piece has arrived, or for the timeout.</summary>
    internal async Task WaitForPieceAsync(
        ActiveRangeRead read, int piece, TimeSpan timeout, CancellationToken cancellation)
    {
        var entry = read.Entry;
        var slice = entry.GetSliceIndex(piece);
        // Retry a fetch that could not start earlier or has since been cancelled.
        RequestSlice(entry, slice);
        PieceRequestQueue? requests = null;
        try
        {
            await FlushAsync(entry, cancellation);
            using var timer = new PeriodicTimer(_pollInterval, clock.Time);
            for (var waited = TimeSpan.Zero; waited < timeout; waited += _pollInterval)
            {
                if (requests is null && table.FindShared(entry) is { } replica && replica[slice] == SliceState.Fetching)
                {
                    requests = _requests.GetOrAdd(replica, _ => new PieceRequestQueue());
                    requests.Add(piece, read.LastPiece + 1);
                    await PrioritiseAsync(replica, requests, cancellation);
                }
                await timer.WaitForNextTickAsync(cancellation);
                if (table.GetSliceState(entry.ModelId, slice).Held || table.HasPiece(entry.ModelId, piece)) return;
            }
        }
        finally
        {
            requests?.Remove(piece, read.LastPiece + 1);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _prioritising.Dispose();

    /// <summary>Starts fetching a read's missing slices.</summary>
    private async Task FetchAsync(ActiveRangeRead read, HttpContext context)
    {
        var (file, entry, cancellation) = (read.File, read.Entry, context.RequestAborted);
        // The model may have been catalogued a moment ago.
        if (table.FindShared(entry) is null) await queue.ReconcileAsync().WaitAsync(cancellation);
        var replica = table.FindShared(entry);
        var missing = Enumerable.Range(read.Slices.FirstSlice, read.Slices.LastSlice - read.Slices.FirstSlice + 1)
            .Where(slice => replica?[slice] != SliceState.Held).ToList();
        if (missing.Count == 0) return;
        if (CrossSiteRequestDetector.HasUnknownSource(context.Request))
            throw new ModelEndpointException(
                StatusCodes.Status403Forbidden, "",
                $"{file.File.Path} is incomplete on this node, and requests from a browser cannot start a download; " +
                $"use a download tool such as curl");
        CheckPause(file, read.FirstPiece, read.LastPiece);
        await CheckSourcesAsync(file, missing, cancellation);
        await CheckSpaceAsync(read, missing, cancellation);
        foreach (var slice in missing) RequestSlice(entry, slice);
    }

    // A holding that is being verified or repaired must not be requested, or it would come back as cached.
    private void RequestSlice(CatalogueEntry entry, int slice)
    {
        if (table.FindShared(entry)?[slice] is null or SliceState.Missing or SliceState.Trash)
            swarm.Post(new CoreInput.FetchRequested(entry, slice));
    }

    /// <summary>Makes the torrent engine write a model's received pieces to their files.</summary>
    private async Task FlushAsync(CatalogueEntry entry, CancellationToken cancellation)
    {
        if (table.FindShared(entry) is not { Key: { Length: > 0 } key }) return;
        try
        {
            await host.Engine.FlushAsync(key, cancellation);
        }
        catch (TorrentEngineException)
        {
            // The model was just removed from the engine, or had a file error. The replica loop handles both.
        }
    }

    /// <summary>Sets piece deadlines so that the torrent engine fetches in the request queue's order.</summary>
    private async Task PrioritiseAsync(
        IReadOnlyReplica replica, PieceRequestQueue requests, CancellationToken cancellation)
    {
        await _prioritising.WaitAsync(cancellation);
        try
        {
            var place = 0;
            foreach (var piece in requests.GetOrder(IsPending).Where(IsPending))
                await host.Engine.SetPieceDeadlineAsync(replica.Key, piece, place++ * _deadlineStep, cancellation);
        }
        catch (TorrentEngineException)
        {
            // The model was just removed from the engine. The next wait sets the deadlines again.
        }
        finally
        {
            _prioritising.Release();
        }

        // A deadline makes the engine fetch even an unwanted piece, which could write to an unreserved slice or a
        // shared file.
        bool IsPending(int piece) =>
            replica[replica.Entry.GetSliceIndex(piece)] == SliceState.Fetching && !replica.HasPiece(piece);
    }

    private void CheckPause(ServedModelFile file, int firstPiece, int lastPiece)
    {
        if (gate.Fetches.Reasons is not [var pause, ..]) return;
        var entry = file.Content.Entry;
        if (table.FindShared(entry) is { } replica && Enumerable.Range(firstPiece, lastPiece - firstPiece + 1).All(
            piece => replica.HasPiece(piece)
                || replica[entry.GetSliceIndex(piece)] is SliceState.Held or SliceState.Trash)) return;
        throw ModelEndpointException.Unavailable(
            $"{file.File.Path} of {entry.Model} is incomplete on this node, and transfers are paused " +
            $"{pause.Description}; {pause.Remedy}");
    }

    private async Task CheckSourcesAsync(ServedModelFile file, List<int> slices, CancellationToken cancellation)
    {
        var entry = file.Content.Entry;
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var sourceless = ModelSourceFinder.GetSlicesWithoutSource(snapshot, entry.ModelId);
        if (snapshot?.Declines.FindMatchingRule(entry) is not null)
            throw new ModelEndpointException(
                StatusCodes.Status403Forbidden, "",
                $"the owner of this node has declined {entry.Model}, so it is not fetched; `weightswarm declined` "
                    + "lists the rules");
        if (slices.Exists(sourceless.Contains) && !origins.IsUsable(entry))
            throw ModelEndpointException.Temporary(
                $"{file.File.Path} of {entry.Model} is incomplete on this node, and no online node has the rest; see " +
                $"`weightswarm why {ShellQuoting.Quote(entry.Model)}`");
    }

    /// <summary>
    /// Throws if there is not enough space for the missing slices, even after evicting cached data. Returns true if the
    /// space only becomes available once other reads release it.
    /// </summary>
    private async Task<bool> CheckSpaceAsync(ActiveRangeRead read, List<int> slices, CancellationToken cancellation)
    {
        var (file, entry) = (read.File, read.Entry);
        if (GetMissingBytes() == 0) return false;
        if (table.FindShared(entry) is { InPlace: true })
            throw CreateNoSpaceError(
                $"this node shares {entry.Model} directly from the user's files, which it never writes to");
        if (GetMissingBytes() <= GetFreeBytes()) return false;
        // On the replica loop, no slice is between its reservation or deletion and the report of it to SwarmCore.
        var (cache, free, bytes) = await queue.InvokeAsync(async stopping => (
            await swarm.QueryAsync(core => core?.GetCacheSpace(read.Slices) ?? default, stopping), GetFreeBytes(),
            GetMissingBytes())).WaitAsync(cancellation);
        if (bytes <= free + cache.SpareBytes + cache.BusyBytes) return bytes > free + cache.SpareBytes;
        var kept = cache.KeptBytes == 0 ? ""
            : $" ({ByteSize.Format(cache.KeptBytes)} of cache cannot be evicted: too few verified copies elsewhere)";
        if (ledger.GetStatus().IsEmpty)
            throw CreateNoSpaceError(
                $"this node must fetch {entry.Model} ({ByteSize.Format(entry.Bytes)}) into donated space, and " +
                "has none: donate some with `weightswarm donate SIZE`");
        // Data is fetched in slices, which may be far larger than the file.
        throw CreateNoSpaceError(
            $"to serve {file.File.Path}, this node must fetch {ByteSize.Format(bytes)} of {entry.Model}, and its " +
            $"donated folders have only {ByteSize.Format(free + cache.SpareBytes)} of free space{kept}: donate more " +
            "with `weightswarm donate SIZE PATH`");

        long GetMissingBytes() =>
            slices.Where(slice => table.FindShared(entry)?[slice] is null or SliceState.Missing)
                .Sum(entry.GetSliceBytes);

        ModelEndpointException CreateNoSpaceError(string reason) => new(
            StatusCodes.Status507InsufficientStorage, "",
            $"{reason}; or fetch it into a folder with `weightswarm restore {ShellQuoting.Quote(entry.Model)} DIR`");
    }

    private long GetFreeBytes() => ledger.GetStatus().Sum(table.GetUsableBytes);
}
