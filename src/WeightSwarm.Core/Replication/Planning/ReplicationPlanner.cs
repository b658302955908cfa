using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>
/// Decides which model slices this node fetches and keeps. It never decides for other nodes.
/// <para>Each pass starts afresh from the current view of the network, so a missed change does no harm. It counts every
/// slice's replicas (<see cref="SliceReplicaCounter"/>), and decides which missing copies the network has space for
/// (<see cref="SpaceAllocation"/>). For each slice of those, it finds this node's place in the queue of nodes that
/// could fetch it (<see cref="PlacementOrder"/>), and returns an action and a reason.</para>
/// <para>Only five things are kept between passes: how long this node has waited for its turn at each slice
/// (<see cref="SliceFetchWaitState"/>), the <see cref="FetchStallMemory"/>, the <see cref="AwaitedRoomMemory"/>, the
/// <see cref="LostReplicaMemory"/>, and the rate limit of <see cref="PartialCopyCompleter"/>. The same view, local
/// input, time and state produce the same plan.</para>
/// <para>When the plan says to fetch a slice (<c>Take</c>), the caller announces the fetch to other nodes and lists the
/// slice in <see cref="LocalPlannerInput.Fetching"/>. Not thread-safe.</para>
/// </summary>
internal sealed class ReplicationPlanner
{
    private SortedDictionary<(Hash256 Model, int Slice), SliceFetchWaitState> _firstSeen = [];
    private readonly PartialCopyCompleter _completer = new();
    private readonly FetchStallMemory _stalls = new();
    private readonly AwaitedRoomMemory _rooms = new();
    private readonly LostReplicaMemory _losses = new();

    /// <summary>Number of model slices that this node was waiting its turn to fetch in the last pass.</summary>
    public int Waiting => _firstSeen.Count;

    /// <summary>
    /// Plans which model slices this node fetches and keeps. <paramref name="now"/> must come from the same clock as
    /// the times in <paramref name="view"/> at which nodes went offline.
    /// </summary>
    public ReplicationPlan Plan(SwarmView view, LocalPlannerInput own, Instant now) =>
        new PlannerPass(view, own, _completer, _stalls, _losses, now).Run(ref _firstSeen, _rooms);
}
