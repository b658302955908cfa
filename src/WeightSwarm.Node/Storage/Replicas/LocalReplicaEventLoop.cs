using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Platform.Runtime;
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
/// fsync) run in the background and queue their results. <see cref="ReplicaSynchroniser"/> runs after each item.
/// A file or engine error in an item reloads only the model that it concerns.
/// </summary>
internal sealed class LocalReplicaEventLoop(
    ReplicaWorkQueue queue, Clock clock, ReplicaSynchroniser synchroniser, TorrentEngineEventHandler events,
    StalledDiskMonitor stalls, ReplicaStatePoller poller, PlannerRequestHandler planner, ReplicaReconciler reconciler,
    InPlaceModelSeeder inPlace, DownloadedModelImporter importer, UnshareOperation unsharing,
    SliceRepair repair, DiskErrorHandler diskErrors, NodeStore store,
    TorrentDownloadController downloads) : BackgroundLoop
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(1), _stopTimeout = TimeSpan.FromSeconds(3);

    private volatile bool _isPollQueued;

    protected override bool IsRestartable => false;

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var processing = ProcessQueueAsync(stopping);
        try
        {
            // The first task to finish ends the loop, which stops the daemon.
            await await Task.WhenAny(
                events.PumpAsync(stopping), RetryAsync(() => PumpPollsAsync(stopping), stopping), processing);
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

    private async Task PumpPollsAsync(CancellationToken stopping)
    {
        while (true)
        {
            await clock.WaitForPollAsync(_pollInterval, stopping);
            stalls.Update();
            // Each poll visits every model, so they must not pile up behind other work.
            if (_isPollQueued) continue;
            _isPollQueued = true;
            queue.Post(new PollReplicasRequest());
        }
    }

    private async Task ProcessQueueAsync(CancellationToken stopping)
    {
        // Work that is already queued must not delay the start of the pumps.
        await Task.Yield();
        await foreach (var (work, done) in queue.Reader.ReadAllAsync(stopping))
        {
            if (work is PollReplicasRequest) _isPollQueued = false;
            else poller.OnActivity();
            var error = await HandleAsync(work, hasRequester: done is not null, stopping);
            await TryRunAsync(nameof(ReplicaSynchroniser), () => synchroniser.SyncAsync(stopping), stopping);
            if (error is null) done?.SetResult();
            else done?.SetException(error);
        }
    }

    /// <summary>Runs a work item, and returns its error unless that is fatal.</summary>
    private async Task<Exception?> HandleAsync(WorkItem work, bool hasRequester, CancellationToken stopping)
    {
        try
        {
            await DispatchAsync(work, stopping);
            return null;
        }
        catch (Exception e) when (hasRequester
            && e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            return e;
        }
        catch (Exception e)
        {
            var model = FindModel(work);
            var name = model is null ? Name : $"Serving {store.Entries.Get(model.Value)?.Model ?? $"{model}"}";
            if (TryReport(name, e, stopping) is not { } failure) throw;
            if (model is { } id)
                await TryRunAsync(
                    nameof(ReplicaReconciler), () => reconciler.ReloadLaterAsync(id, failure.BackoffMs, stopping),
                    stopping);
            return e;
        }
    }

    /// <summary>Returns the model to reload if an item fails; null if the next poll repeats the work.</summary>
    private static Hash256? FindModel(WorkItem work) => work switch
    {
        QueuedCallback callback => callback.Model,
        PlannerRequest { Output: CoreOutput.StartFetchRequest start } => start.Model,
        PlannerRequest { Output: CoreOutput.PrefetchRequest prefetch } => prefetch.Model,
        PlannerRequest { Output: CoreOutput.TrashSliceRequest trash } => trash.Model,
        CheckUserFilesRequest request => request.Key.Model,
        AuditFailed audit => audit.Replica.Entry.ModelId,
        _ => null,
    };

    private Task DispatchAsync(WorkItem work, CancellationToken stopping) => work switch
    {
        QueuedCallback callback => callback.Run(stopping),
        PlannerRequest request => planner.HandleAsync(request, stopping),
        CancelDrainRequest request => planner.EndDrainAsync(request, stopping),
        SeedUserFilesRequest request => inPlace.AdoptAsync(request, stopping),
        CheckUserFilesRequest request => inPlace.CheckAsync(request.Key, stopping),
        ImportDownloadedFilesRequest request => importer.IngestAsync(request, stopping),
        SwitchNetworkRequest request => reconciler.ReplaceNetworkAsync(request.ReplaceCore, stopping),
        UnshareRequested request => unsharing.UnshareAsync(request.Model, request.DeleteFiles, stopping),
        SliceChecked result => repair.OnFindingAsync(result.Finding, stopping),
        AuditFailed audit => diskErrors.OnAuditFailedAsync(audit.Replica, audit.Slice, stopping),
        DialBackRequested call => downloads.DialBackAsync(call.Model, call.Address, stopping),
        ReconcileReplicasRequest => poller.ReconcileAsync(stopping),
        PollReplicasRequest => poller.RunAsync(stopping),
        _ => throw new ArgumentOutOfRangeException(nameof(work), work, "unknown type of work item"),
    };
}
