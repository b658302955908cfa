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
/// Turns the plan's decisions into torrent calls, and what comes of them into holdings.
/// <para>
/// What this guards may be the last copy of somebody's model. It is safe because of the order in which things happen;
/// a crash between any two of these steps loses nothing and advertises nothing that is not there.
/// </para>
/// <para>
/// A slice comes: room is reserved for it; the manifest and .torrent are here and agree; its pieces are fetched, each
/// verified by its hash; they are flushed and fsynced, with the folders that name them; it is recorded in the store;
/// and only then it is advertised.
/// </para>
/// <para>
/// A slice goes: it is withdrawn from the network first, then from the store; then the engine lets go of its files; and
/// only then, and only if it was given up and its time in the trash is over, its bytes are deleted. An owner's own
/// files are never written to, and never deleted.
/// </para>
/// One thread of work does all this, in order. What waits long (content from peers, reading a disk, fsync) runs beside
/// it and comes back as work.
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
            // Whichever of these ends first ends the loop, and with it, by its rule, the daemon.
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
        _ => throw new ArgumentOutOfRangeException(nameof(work), work, "custody does not know this work"),
    };

    /// <summary>The caller waits for the end of this work and gets its failure; the loop goes on.</summary>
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

    // The core may act on a new entry before the next pass sees it, so both orders reconcile their model first.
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
