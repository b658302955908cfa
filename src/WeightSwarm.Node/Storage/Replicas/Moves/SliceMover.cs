using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Moves;

/// <summary>
/// Moves model slices between this node's donated folders, a batch at a time, while they stay advertised and served.
/// <para>
/// The order is: copy; fsync; read the copy back from disk; switch the folder in the database, in one transaction;
/// delete the source. A crash before the switch leaves a duplicate in the target, and one after it leaves a duplicate
/// in the source. The next scan finds either, and the move continues from there.
/// </para>
/// </summary>
internal sealed partial class SliceMover(
    DonationLedger ledger, ReplicaWorkQueue queue, ReplicaWarnings warnings, StoredSliceTracker tracker,
    ReplicaReporter reporter, ModelTorrentManager torrents, SliceFolderSelector selector, DonationCleaner cleaner,
    Func<IScrubReader> readers, Clock clock, ILogger<SliceMover> log)
{
    // Each batch ends with a reload of the model in the torrent engine, which disconnects its peers.
    private const long BatchBytes = 4L << 30;
    private const long RetryMs = 60_000;

    private MoveBatch? _running;

    /// <summary>Slices being moved from one folder to another, with the space that is reserved for them.</summary>
    private sealed record MoveBatch(
        LocalReplica Replica, ReplicaFolder Source, ReplicaFolder Target, SliceSet Slices, SpaceReservation? Space);

    /// <summary>The result of a move: the slices verified in the target, and any corrupt slice or error.</summary>
    private sealed record MoveCompleted(MoveBatch Batch, SliceSet Verified, int? CorruptSlice, Exception? Error);

    /// <summary>
    /// Starts copying one batch of slices (up to 4 GiB) for the first move that can run, unless a batch is running.
    /// </summary>
    public async Task UpdateAsync(IEnumerable<SliceMove> moves, CancellationToken stopping)
    {
        // A batch on a hanging disk may never end, but its model is unloaded then.
        if (_running is not null && _running.Replica.IsLoaded) return;
        _running = null;
        foreach (var move in moves.Where(move => move.Replica.IsLoadedFrom(move.Source)))
        {
            if (move.Replica.Folders.Any(folder => folder.Scan.IsPending)) continue;
            if (await PrepareAsync(move, stopping) is not { } batch) continue;
            _running = batch;
            var (source, target) = (batch.Replica.GetSnapshot(batch.Source), batch.Replica.GetSnapshot(batch.Target));
            var copier = new SliceCopier(
                source, target, batch.Replica.WriteLock,
                () => !stopping.IsCancellationRequested && batch.Replica.IsLoaded);
            using var thread = new DiskReaderThread("move", idle: false);
            queue.Watch(
                batch.Replica.Entry.ModelId, thread.RunAsync(() => Run(batch, copier, target.Held)),
                moved => OnCompletedAsync(moved, stopping), onFailed: () => Abandon(batch));
            return;
        }
    }

    private void Abandon(MoveBatch batch)
    {
        if (_running == batch) _running = null;
        batch.Space?.Dispose();
    }

    /// <summary>Switches the copied slices to their new folder, and deletes them from the old one.</summary>
    private async Task OnCompletedAsync(MoveCompleted completed, CancellationToken stopping)
    {
        var (replica, source, target, _, space) = completed.Batch;
        if (_running == completed.Batch) _running = null;
        target.Scan.Changes++;
        await ledger.RecountAsync(target.Donation!.Value, stopping);
        replica.SetMoving(SliceSet.Empty, target: null);
        space?.Dispose();
        if (!replica.IsLoadedFrom(source) || !replica.IsLoadedFrom(target)) return;

        if (ledger.GetStatus(target.Donation.Value) is not { } status || !target.Matches(status)
            || ledger.Rollbacks.Compare(status) != FolderVersionComparison.InStep) return;
        var verified = SliceSet.Create(completed.Verified.Slices.Where(replica.Held.Contains));
        // A scan accounts for whatever else was written to the target.
        target.Scan.IsRequested |= verified.Count < completed.Batch.Slices.Count;
        await SwitchAsync(replica, source, target, replica.GetSlicesIn(source, verified), stopping);
        if (!replica.IsLoaded) return;
        if (completed.CorruptSlice is { } corrupt && replica[corrupt] == SliceState.Held)
            tracker.MarkSuspect(replica, corrupt, "it was found corrupt while being moved to another folder");
        if (completed.Error is { } error) OnFailed(completed.Batch, error);
        if (source.IsWritable && replica.GetSlicesIn(target, verified) is { IsEmpty: false } done)
            await cleaner.EraseAsync(replica, source, done, ErasureReason.LocalDuplicate, stopping);
        // Continue with the next batch without waiting for the timer.
        if (!verified.IsEmpty) queue.Post(new ReplicaWorkQueue.PollReplicasRequest());
    }

    private async Task<MoveBatch?> PrepareAsync(SliceMove move, CancellationToken stopping)
    {
        var (replica, entry, total) = (move.Replica, move.Replica.Entry, 0L);
        var slices = move.Slices.TakeWhile((slice, i) => (total += entry.GetSliceBytes(slice)) <= BatchBytes || i == 0)
            .ToList();

        try
        {
            if (await selector.OpenFolderAsync(replica, move.Target, stopping) is not { } target) return Postpone(move);
            var needed = await selector.PrepareMoveAsync(replica, target, slices, stopping);
            if (!replica.IsLoadedFrom(move.Source) || !replica.IsLoadedFrom(target)) return null;
            var freeBytes = ledger.GetStatus(move.Target)?.AvailableBytes ?? 0;
            slices = [.. slices.TakeWhile(slice => (freeBytes -= needed[slice]) >= 0)];
            var bytes = slices.Sum(slice => needed[slice]);
            var space = bytes == 0 ? null : ledger.TryReserve(move.Target, bytes);
            // The target's trash is waiting for proofs. Postponing the move would expose its slices to a deadline.
            if (slices.Count == 0 && selector.HasTrash(move.Target)) return null;
            var lacksReservation = bytes > 0 && space is null;
            if (slices.Count == 0 || lacksReservation) return Postpone(move);
            // A rollback of the target to an earlier snapshot is then noticed before the source is deleted.
            ledger.Rollbacks.MarkChanged(move.Target);
            replica.SetMoving(SliceSet.Create(slices), target);
            move.Source.CopiedPartials.UnionWith(slices.Where(move.Source.Partial.Contains));
            return new MoveBatch(replica, move.Source, target, replica.Moving, space);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogFailed(entry.Model, move.Source.SaveFolder, e.Message);
            return Postpone(move);
        }
    }

    /// <summary>
    /// Blocks moves out of the source folder for a minute, and returns null (no batch). Meanwhile its slices can go
    /// only to peers.
    /// </summary>
    private MoveBatch? Postpone(SliceMove move)
    {
        move.Source.RetryAtMs = clock.Now.MonotonicMs + RetryMs;
        return null;
    }

    private MoveCompleted Run(MoveBatch batch, SliceCopier copier, SliceSet servedByTarget)
    {
        var (reader, verified) = (readers(), new List<int>());
        MoveCompleted End(int? corrupt, Exception? error) => new(batch, SliceSet.Create(verified), corrupt, error);
        try
        {
            foreach (var slice in batch.Slices.Slices)
            {
                var isServed = servedByTarget.Contains(slice);
                if (!isServed && !copier.Copy(slice)) return End(slice, error: null);
                if (copier.VerifyTarget(slice, reader) is { } bad)
                    return bad.Fault == PieceFault.NoHash ? End(corrupt: null, error: null)
                        : isServed ? End(slice, error: null) : End(corrupt: null, new IOException(bad.Detail));
                verified.Add(slice);
            }
            return End(corrupt: null, error: null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            return End(corrupt: null, e is OperationCanceledException or PieceHashesUnavailableException ? null : e);
        }
    }

    private async Task SwitchAsync(
        LocalReplica replica, ReplicaFolder source, ReplicaFolder target, SliceSet slices, CancellationToken stopping)
    {
        if (slices.IsEmpty) return;
        tracker.Move(replica, source, target, slices);
        await ledger.RecountAsync(target.Donation!.Value, stopping);
        await torrents.ReloadAsync(replica, stopping);
        // A deletion that was decided for the old folder must not be applied to the new one.
        await reporter.DiscardRequestsAsync(replica.Entry.ModelId, stopping);
        LogMoved(replica.Entry.Model, slices.Count, source.SaveFolder, target.SaveFolder);
    }

    private void OnFailed(MoveBatch batch, Exception error)
    {
        if (error is VolumeNotRespondingException) return;
        var (model, retry) = (batch.Replica.Entry.Model, TimeSpan.FromMilliseconds(RetryMs));
        LogFailed(model, batch.Source.SaveFolder, error.Message);
        ledger.OnWriteFailed(batch.Target.Donation!.Value, retry, 30 * retry);
        warnings.SetFileError(
            batch.Target.SaveFolder, $"{model}: cannot move parts to {batch.Target.SaveFolder}", error);
    }

    [LoggerMessage(2520, LogLevel.Information, "{Model}: moved {Slices} slices from {Source} to {Target}")]
    private partial void LogMoved(string model, int slices, string source, string target);

    [LoggerMessage(2521, LogLevel.Warning, "{Model}: cannot move slices out of {Source}; will retry: {Problem}")]
    private partial void LogFailed(string model, string source, string problem);
}
