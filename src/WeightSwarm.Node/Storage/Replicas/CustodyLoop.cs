using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Turns the planner's decisions into torrent calls, and their results into holdings. <para> The data may be the last
/// copy of a model. Safety depends on ordering: a crash between any two of the steps below loses nothing and advertises
/// nothing that is missing. </para> <para> Adding a slice: reserve space; obtain the manifest and .torrent and check
/// that they agree; fetch and hash-verify the pieces; flush and fsync the files and their parent folders; record the
/// slice in the store; advertise it. </para> <para> Removing a slice: withdraw it from the network, then from the
/// store; have the engine close its files; delete the data only if the slice was released and its time in the trash has
/// expired. The owner's own files are never modified or deleted. </para> Work items run one at a time, in order. Slow
/// operations (getting metadata from peers, disk scans, fsync) run in the background and queue their results.
/// </summary>
internal sealed class CustodyLoop(
    FetchQueue queue, EngineHost engine, Clock clock, SliceFetcher fetcher, TrashBin trash, HoldingBook holdings,
    FilesInPlace inPlace, DonationVolumes volumes, SliceRepair repair, ModelTorrents torrents, EngineEvents events,
    ModelUnsharing unsharing, ModelArrivals arrivals, FileMerger merger, CustodyUpdate update,
    CustodyReconciler reconciler, SliceImporter importer, HostFailure failure) : BackgroundLoop(failure)
{
    private static readonly TimeSpan RefreshEvery = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        try
        {
            // The first task to finish ends the loop, which stops the daemon.
            await await Task.WhenAny(
                PumpEventsAsync(stopping), PumpRefreshesAsync(stopping), WorkAsync(stopping), queue.Failed);
        }
        finally
        {
            queue.End();
        }
    }

    private async Task PumpEventsAsync(CancellationToken stopping)
    {
        PieceRun? run = null;
        await foreach (var happened in engine.Engine.ReadEventsAsync(stopping))
        {
            if (happened is not PieceVerified piece)
            {
                // Later pieces must not overtake this event.
                run = null;
                queue.Post(new FetchQueue.Happened(happened));
            }
            else if (run?.TryAppend(piece) != true) queue.Post(run = new PieceRun(piece));
        }
    }

    private async Task PumpRefreshesAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(RefreshEvery, clock.Time);
        while (await timer.WaitForNextTickAsync(stopping)) queue.Post(new FetchQueue.Refresh());
    }

    private async Task WorkAsync(CancellationToken stopping)
    {
        await foreach (var work in queue.Reader.ReadAllAsync(stopping)) await DoAsync(work, stopping);
    }

    private Task DoAsync(FetchQueue.Work work, CancellationToken stopping) => work switch
    {
        FetchQueue.StartFetch start => StartFetchAsync(start, stopping),
        FetchQueue.StopFetch stop => fetcher.GiveUpAsync(stop.Model, stop.Slice, stopping),
        FetchQueue.Prepared prepared => fetcher.PreparedAsync(prepared, stopping),
        FetchQueue.Looked looked => fetcher.LookedAsync(looked, stopping),
        FetchQueue.Imported imported => importer.OnImportedAsync(imported, stopping),
        FetchQueue.Strays strays => volumes.FoundAsync(strays, stopping),
        FetchQueue.Happened happened => events.HappenedAsync(happened.Event, stopping),
        PieceRun run => events.OnVerifiedAsync(run, stopping),
        FetchQueue.Secured secured => events.SecuredAsync(secured, stopping),
        FetchQueue.Compared compared => merger.ComparedAsync(compared, stopping),
        FetchQueue.ToTrash gone => PutInTrashAsync(gone, stopping),
        FetchQueue.Found found => CompleteAsync(found.Done, repair.FoundAsync(found.Finding, stopping)),
        FetchQueue.Adopt adopt => CompleteAsync(adopt.Done, inPlace.AdoptAsync(adopt, stopping)),
        FetchQueue.TakeIn whole => CompleteAsync(whole.Done, arrivals.TakeInAsync(whole, stopping)),
        FetchQueue.Reconcile reconcile => CompleteAsync(reconcile.Done, update.ReconcileAsync(stopping)),
        FetchQueue.ReplaceNetwork replace => reconciler.ReplaceNetworkAsync(replace, stopping),
        FetchQueue.Rebuild rebuild => reconciler.RebuildAsync(rebuild, stopping),
        FetchQueue.Unshare unshare =>
            CompleteAsync(unshare.Done, unsharing.EndAsync(unshare.Model, unshare.Deletes, stopping)),
        FetchQueue.EndDrain end => EndDrain(end),
        FetchQueue.LookInPlace look => inPlace.LookAsync(look.Key, stopping),
        FetchQueue.Called called => torrents.ConnectAsync(called.Model, called.Address, stopping),
        FetchQueue.Refresh => update.RunAsync(stopping),
        _ => throw new ArgumentOutOfRangeException(nameof(work), work, "unknown type of replica work"),
    };

    /// <summary>Passes the work's result or failure to the waiting caller, so that the loop continues.</summary>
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

    // The core may act on a new entry before the next pass sees it, so fetches and releases reconcile their model
    // first.
    private async Task StartFetchAsync(FetchQueue.StartFetch start, CancellationToken stopping)
    {
        await reconciler.RunAsync(start.Model, stopping);
        if (queue.IsStale(start.Model, start.Order)) holdings.PublishFailed(start.Model, start.Slice);
        else await fetcher.TakeAsync(start.Model, start.Slice, stopping);
    }

    private async Task PutInTrashAsync(FetchQueue.ToTrash gone, CancellationToken stopping)
    {
        await reconciler.RunAsync(gone.Release.Model, stopping);
        if (!queue.IsStale(gone.Release.Model, gone.Order)) trash.Put(gone.Release);
    }

    private Task EndDrain(FetchQueue.EndDrain end)
    {
        end.Done.SetResult(update.EndDrain());
        return Task.CompletedTask;
    }
}
