using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Carries out the planner's requests to fetch and trash slices, unless they are stale.</summary>
internal sealed class PlannerRequestHandler(
    ReplicaReconciler reconciler, ReplicaReporter reporter, SliceFetcher fetcher, SlicePrefetcher prefetcher,
    SliceTrashBin trash, DonatedSpaceReclaimer reclaimer)
{
    public async Task HandleAsync(ReplicaWorkQueue.PlannerRequest request, CancellationToken stopping)
    {
        switch (request.Output)
        {
            case CoreOutput.StartFetchRequest(var model, var slice):
                var isStale = await IsStaleAsync(model);
                reporter.OnFetchRequested(model, slice, isStale);
                if (!isStale) await fetcher.StartFetchAsync(model, slice, stopping);
                break;
            case CoreOutput.PrefetchRequest(var model, var slices):
                await prefetcher.ReplaceAsync(model, await IsStaleAsync(model) ? SliceSet.Empty : slices, stopping);
                break;
            case CoreOutput.StopFetchRequest(var model, var slice):
                fetcher.CancelFetch(model, slice);
                break;
            case CoreOutput.TrashSliceRequest release:
                if (!await IsStaleAsync(release.Model)) trash.Put(release);
                reporter.OnReleaseHandled(release.Model, release.Slice);
                break;
        }

        // The planner may act on a new catalogue entry before the next poll sees it.
        async Task<bool> IsStaleAsync(Hash256 model)
        {
            await reconciler.RunAsync(model, stopping);
            return reporter.IsStale(model, request.Sequence);
        }
    }

    /// <summary>
    /// Restores the drained slices from the trash after a drain is cancelled. First withdraws the drain's requests to
    /// free space, or the slices would be deleted again.
    /// </summary>
    public async Task EndDrainAsync(ReplicaWorkQueue.CancelDrainRequest request, CancellationToken stopping)
    {
        await reclaimer.PublishDemandsAsync(isNewDeadline: false, stopping);
        request.OnRestored(trash.RestoreDrained());
    }
}
