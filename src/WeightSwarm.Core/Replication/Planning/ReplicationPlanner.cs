using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>
/// Decides which model slices this node fetches and keeps. It never decides for other nodes. <para> Each pass
/// recomputes every replica shortage from the current network view, so a missed change does no harm. The only state is
/// when each shortage was first seen, which turns a rank into a due time, and the budget for completing partial copies.
/// A pass counts every slice's replicas once (<see cref="SliceReplicaCounter"/>), ranks this node for those that need
/// more (<see cref="PlacementOrder"/>), and gives an action and a reason for each. The same view, local input, time and
/// state produce the same plan. </para>
/// <para> After a Take action, the caller announces the fetch to other nodes and lists the slice in
/// <see cref="LocalPlannerInput.Fetching"/>. Not thread-safe. </para>
/// </summary>
internal sealed class ReplicationPlanner
{
    private SortedDictionary<(Hash256 Model, int Slice), SliceFetchWaitState> _firstSeen = [];
    private readonly PartialCopyCompleter _consolidator = new();

    /// <summary>Number of model slices that this node was waiting its turn to fetch in the last pass.</summary>
    public int Waiting => _firstSeen.Count;

    /// <summary>Runs one pass. <paramref name="now"/> must use the same clock as the view's offline times.</summary>
    public ReplicationPlan Plan(SwarmView view, LocalPlannerInput own, Instant now) =>
        new PlannerPass(view, own, _consolidator, now).Run(ref _firstSeen);
}
