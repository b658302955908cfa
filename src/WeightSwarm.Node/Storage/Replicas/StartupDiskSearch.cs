using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Holds back fetches at startup until the catalogue has arrived and the disks have been searched for replicas that the
/// database lacks. After a database loss, only the catalogue can identify those replicas, and the planner would
/// otherwise fetch them again.
/// </summary>
internal sealed class StartupDiskSearch(
    SwarmHandle swarm, ReplicaRescanRunner rescans, UncheckedSliceTracker checks, Clock clock) : PeriodicLoop(clock)
{
    protected override long IntervalMs => 1_000;

    protected override bool WaitsFirst => true;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        // A second search beside the first would ask peers for metadata that is on the disk.
        if (checks.HasUnloadedFolders) return;
        if (await swarm.QueryAsync(core => core is { AwaitsFolderSearch: true } ? core : null, stopping)
            is not { } waiting) return;
        await rescans.FindUnrecordedAsync(stopping);
        // After a switch of networks, the search must be repeated with the new catalogue.
        if (await swarm.QueryAsync(core => core == waiting, stopping))
            swarm.Post(new CoreInput.ReplicaSearchStateChanged(IsPending: false));
    }
}
