using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Whether a node that stores or is fetching a model slice counts towards the replication target, and whether it counts
/// as online. <c>Reason</c> explains this to users.
/// </summary>
public sealed record ReplicaCountingExplanation(NodeId Node, bool Counted, bool Online, string Reason);

/// <summary>The result of counting the replicas of one model slice.</summary>
/// <param name="Target">Target number of replicas (N).</param>
/// <param name="Durable">Counted replicas whose holder is present or within the grace period (D).</param>
/// <param name="Recent">Counted replicas seen within the recent window (R).</param>
/// <param name="Online">Counted replicas seen within the online window (O).</param>
/// <param name="Claims">Valid, progressing claims (P).</param>
/// <param name="Need">Number of additional replicas needed.</param>
/// <param name="Urgency">The urgency of the need.</param>
/// <param name="Copies">A verdict for every holder, ordered by node id.</param>
public sealed record SliceReplicaCount(
    int Target, int Durable, int Recent, int Online, int Claims, int Need, RepairUrgency Urgency,
    ImmutableArray<ReplicaCountingExplanation> Copies);
