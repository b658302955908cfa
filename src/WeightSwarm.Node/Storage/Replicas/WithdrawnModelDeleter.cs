using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Deletes the models that the founder has withdrawn, if the owner has opted in.</summary>
internal sealed class WithdrawnModelDeleter(
    DeletionOrders orders, SwarmHandle swarm, NodeStore store, ReplicaWorkQueue queue,
    UnshareOperation unsharing, Clock clock) : PeriodicLoop(clock)
{
    private List<Hash256> _previous = [];

    protected override long IntervalMs => swarm.PollTimings.WithdrawalPollMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        List<Hash256> current = [];
        foreach (var model in store.Entries.Snapshot.Keys)
            if (await orders.CheckSettingAsync(model, stopping) == DeletionOrderState.InForce)
                current.Add(model);
        // A model must be found twice, because `add` stores a withdrawn model before it lists it again.
        foreach (var model in current.Intersect(_previous))
            await queue.InvokeAsync(token => TryDeleteAsync(model, token));
        _previous = current;
    }

    private async Task<bool> TryDeleteAsync(Hash256 model, CancellationToken stopping)
    {
        // Work that was queued earlier may have added the owner's own files, which must stay shared.
        if (await orders.CheckSettingAsync(model, stopping) != DeletionOrderState.InForce) return false;
        await unsharing.UnshareAsync(model, DeletionOrder.DeleteWithdrawn, stopping);
        return true;
    }
}
