using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Moves;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;
using static WeightSwarm.Node.Storage.Replicas.Holdings.ReplicaWorkQueue;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// The single-threaded event loop that owns this node's replicas: it carries out the replication planner's decisions in
/// the torrent engine, and advertises the resulting slices. <para>The data may be the last copy of a model, so steps
/// are ordered such that a crash loses nothing and advertises nothing that is missing.</para> <para>Adding a slice:
/// reserve space; obtain the manifest and .torrent and check that they agree; fetch and verify the pieces; fsync the
/// files and their parent folders; record the slice in the database; advertise it.</para> <para>Removing a slice:
/// withdraw it from the network, then from the database; close its files in the engine; delete the data only if its
/// deletion was approved and its time in the trash has expired. The user's own files are never modified or
/// deleted.</para> Work items run one at a time, in order. Slow operations (getting metadata from peers, disk scans,
/// fsync) run in the background and queue their results.
/// </summary>
internal sealed class LocalReplicaEventLoop(
    ReplicaWorkQueue queue, TorrentEngineHost engine, Clock clock, SliceFetcher fetcher, SliceTrashBin trash,
    StoredSliceTracker holdings, InPlaceModelSeeder inPlace, UnrecordedSliceScanner scanner, SliceRepair repair,
    ModelTorrentManager torrents, TorrentEngineEventHandler events, StopSharingModelOperation unsharing,
    DownloadedModelImporter importer, FileDeduplicator deduplicator, ReplicaStatePoller poller,
    ReplicaReconciler reconciler, SliceMover mover, ReplicaTable table)
    : BackgroundLoop
{
    private static readonly TimeSpan _refreshInterval = TimeSpan.FromSeconds(1), _stopTimeout = TimeSpan.FromSeconds(3);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var processing = ProcessQueueAsync(stopping);
        try
        {
            // The first task to finish ends the loop, which stops the daemon.
            await await Task.WhenAny(PumpEventsAsync(stopping), PumpRefreshesAsync(stopping), processing, queue.Failed);
        }
        finally
        {
            // The current item may be writing to a disk or to the database, which is closed next. The timeout is
            // for a disk that hangs.
            if (stopping.IsCancellationRequested)
                await processing.WaitAsync(_stopTimeout, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // Only now, because a cancelled caller cleans up files that its work item may have been using.
            queue.Close();
        }
    }

    private async Task PumpEventsAsync(CancellationToken stopping)
    {
        VerifiedPieceBatch? run = null;
        await foreach (var engineEvent in engine.Engine.ReadEventsAsync(stopping))
        {
            if (engineEvent is not PieceVerified piece)
            {
                // Later pieces must not overtake this event.
                run = null;
                queue.Post(new TorrentEventReceived(engineEvent));
            }
            else if (run?.TryAppend(piece) != true) queue.Post(run = new VerifiedPieceBatch(piece));
        }
    }

    private async Task PumpRefreshesAsync(CancellationToken stopping)
    {
        var stalls = new StalledDiskMonitor(engine, table, queue);
        while (true)
        {
            await clock.WaitForPollAsync(_refreshInterval, stopping);
            stalls.Update();
            queue.Post(new PollReplicasRequest());
        }
    }

    private async Task ProcessQueueAsync(CancellationToken stopping)
    {
        // Work that is already queued must not delay the start of the pumps.
        await Task.Yield();
        await foreach (var work in queue.Reader.ReadAllAsync(stopping))
        {
            if (work is not PollReplicasRequest) poller.OnActivity();
            await DispatchAsync(work, stopping);
        }
    }

    private Task DispatchAsync(WorkItem work, CancellationToken stopping) => work switch
    {
        StartFetchRequest start => StartFetchAsync(start, stopping),
        StopFetchRequest stop => fetcher.CancelFetchAsync(stop.Model, stop.Slice, stopping),
        MetadataFetched prepared => fetcher.OnPreparedAsync(prepared, stopping),
        PiecesScanned scan => fetcher.OnExistingPiecesScannedAsync(scan, stopping),
        SliceMover.MoveCompleted moved => mover.OnCompletedAsync(moved, stopping),
        UnrecordedSliceScanner.ScanCompleted scanned => scanner.OnScannedAsync(scanned, stopping),
        ChangedFileVerifier.FilesVerified verified => inPlace.OnVerifiedAsync(verified, stopping),
        AuditFailed audit => repair.OnAuditFailedAsync(audit.Replica, audit.Slice, stopping),
        QueuedCallback call => CompleteAsync(call.Done, call.Run(stopping)),
        TorrentEventReceived engineEvent => events.OnEventAsync(engineEvent.Event, stopping),
        VerifiedPieceBatch run => events.OnVerifiedAsync(run, stopping),
        SliceFlushed flushed => events.OnFlushedAsync(flushed, stopping),
        FilesCompared compared => deduplicator.OnComparedAsync(compared, stopping),
        TrashSliceRequest request => MoveToTrashAsync(request, stopping),
        EvictSliceRequest evict => EvictAsync(evict, stopping),
        SliceChecked found => CompleteAsync(found.Done, repair.OnFindingAsync(found.Finding, stopping)),
        SeedUserFilesRequest adopt => CompleteAsync(adopt.Done, inPlace.AdoptAsync(adopt, stopping)),
        ImportDownloadedFilesRequest ingest => CompleteAsync(ingest.Done, importer.IngestAsync(ingest, stopping)),
        ReconcileReplicasRequest reconcile => CompleteAsync(reconcile.Done, poller.ReconcileAsync(stopping)),
        SwitchNetworkRequest replace => reconciler.ReplaceNetworkAsync(replace, stopping),
        RegisterReplicaRequest rebuild => reconciler.RebuildAsync(rebuild, stopping),
        StopSharingRequest unshare =>
            CompleteAsync(unshare.Done, unsharing.UnshareAsync(unshare.Model, unshare.DeleteFiles, stopping)),
        CancelDrainRequest end => EndDrain(end),
        CheckUserFilesRequest check => inPlace.CheckAsync(check.Key, stopping),
        DialBackRequested called => DialBackAsync(called, stopping),
        PollReplicasRequest => poller.RunAsync(stopping),
        _ => throw new ArgumentOutOfRangeException(nameof(work), work, "unknown type of work item"),
    };

    /// <summary>
    /// Passes the outcome of work to its requester. An I/O or engine error goes there, not to this loop.
    /// </summary>
    private static async Task CompleteAsync(TaskCompletionSource done, Task work)
    {
        try
        {
            await work;
            done.SetResult();
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            done.SetException(e);
        }
    }

    // The planner may act on a new catalogue entry before the next poll sees it, so fetches and deletions reconcile
    // their model first.
    private async Task StartFetchAsync(StartFetchRequest start, CancellationToken stopping)
    {
        await reconciler.RunAsync(start.Model, stopping);
        if (queue.IsStale(start.Model, start.Sequence)) holdings.PublishFailed(start.Model, start.Slice);
        else await fetcher.StartFetchAsync(start.Model, start.Slice, stopping);
    }

    private async Task MoveToTrashAsync(TrashSliceRequest request, CancellationToken stopping)
    {
        await reconciler.RunAsync(request.Release.Model, stopping);
        if (!queue.IsStale(request.Release.Model, request.Sequence)) trash.Put(request.Release);
    }

    private async Task EvictAsync(EvictSliceRequest evict, CancellationToken stopping)
    {
        await reconciler.RunAsync(evict.Model, stopping);
        if (!queue.IsStale(evict.Model, evict.Sequence)) await trash.EvictAsync(evict.Model, evict.Slice, stopping);
        // With the old requests, the planner would free the same space again.
        poller.PublishDemands();
        holdings.PublishEvictionEnded(evict.Model, evict.Slice);
    }

    private async Task DialBackAsync(DialBackRequested called, CancellationToken stopping)
    {
        // The caller may be behind NAT too.
        await engine.Engine.PreferUtpAsync(stopping);
        await torrents.ConnectAsync(called.Model, called.Address, stopping);
    }

    private Task EndDrain(CancelDrainRequest end)
    {
        end.Done.SetResult(poller.EndDrain());
        return Task.CompletedTask;
    }
}
