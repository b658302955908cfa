using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>
/// Decides which slices this node fetches and keeps. It never decides for other nodes. <para> Level-triggered: each
/// pass recomputes every deficit from the current view, so nothing depends on having observed a change. The only state
/// is when each deficit was first seen, which turns a rank into a due time. A pass counts every slice once
/// (<see cref="SliceReplicaCounter"/>), ranks this node for those that need replicas (<see cref="RendezvousHashing"/>),
/// and gives an action and a reason for each. The same view, situation, time and state produce the same plan. </para>
/// <para> After a Take, the caller publishes the claim and lists the slice in <see cref="LocalPlannerInput.Fetching"/>.
/// Not thread-safe. </para>
/// </summary>
internal sealed class ReplicationPlanner
{
    private SortedDictionary<(Hash256 Model, int Slice), SliceFetchWaitState> _firstSeen = [];

    /// <summary>Number of slices that this node was waiting its turn to fetch in the last pass.</summary>
    public int Waiting => _firstSeen.Count;

    /// <summary>Runs one pass. <paramref name="now"/> must use the same clock as the view's offline times.</summary>
    public Plan Plan(SwarmView view, LocalPlannerInput own, Instant now) =>
        new PlannerPass(view, own, now).Run(ref _firstSeen);
}
