using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Whether a node that stores or is fetching a model slice counts towards the replication target, and whether it counts
/// as online. <c>Reason</c> explains this to users.
/// </summary>
public sealed record ReplicaCountingExplanation(NodeId Node, bool Counted, bool Online, string Reason);

/// <summary>The result of counting the replicas of one model slice.</summary>
/// <param name="Target">Target number of replicas.</param>
/// <param name="Durable">Replicas that count towards the target: online, or offline within the grace period.</param>
/// <param name="Recent">Durable replicas seen within the timing profile's <c>RecentMs</c>.</param>
/// <param name="Online">Durable replicas seen within the timing profile's <c>OnlineMs</c>.</param>
/// <param name="Claims">Replicas being fetched.</param>
/// <param name="Need">Number of additional replicas needed.</param>
/// <param name="Urgency">How urgently they are needed.</param>
/// <param name="Copies">An explanation for every holder and fetcher, ordered by node id.</param>
public sealed record SliceReplicaCount(
    int Target, int Durable, int Recent, int Online, int Claims, int Need, RepairUrgency Urgency,
    ImmutableArray<ReplicaCountingExplanation> Copies);
