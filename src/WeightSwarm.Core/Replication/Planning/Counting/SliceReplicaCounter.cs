using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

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
    ImmutableArray<ReplicaCountingExplanation> Copies)
{
    /// <summary>The durable replicas that their nodes are not about to delete.</summary>
    public int Staying { get; init; }

    /// <inheritdoc cref="SliceReplicaTally.IsLost"/>
    public bool IsLost { get; init; }
}

/// <summary>
/// Counts the replicas of a model slice and explains which of them count. <para> Not every advertised replica is
/// reliable: two machines behind one router fail together, a node that has been offline for a week may never return,
/// and a draining node is about to leave. Within a failure domain, the counter prefers the node that was online most
/// recently, as graded by <c>NodeOnlineStatus</c>, then one that is not draining, then the lowest id.
/// <see cref="ReplicaDeficitCalculator"/> decides how many more replicas are needed. </para>
/// <para>An instance is valid for one view at one time, and is not thread-safe.</para>
/// </summary>
public sealed class SliceReplicaCounter(SwarmView view, Instant now)
{
    private ModelReplicaCounter? _counter;

    /// <summary>Counts the replicas of one model slice, without the per-node explanations.</summary>
    public SliceReplicaCount Count(ModelView model, int slice) => ToCount(CountSlice(model, slice).Tally, []);

    /// <summary>
    /// Counts the replicas of one model slice and explains, in node id order, whether each node that stores or fetches
    /// it counts.
    /// </summary>
    public SliceReplicaCount Explain(ModelView model, int slice)
    {
        var counted = CountSlice(model, slice);
        return ToCount(counted.Tally, new ReplicaCountExplainer(Nodes, counted).Write());
    }

    internal PlannerNodeTable Nodes { get; } = new(view, now);

    /// <summary>Counts a slice, including this node's fetch. The result is valid until the next count.</summary>
    internal CountedSlice CountSlice(ModelView model, int slice) => GetCounter(model).Count(slice, withOwnClaim: true);

    private ModelReplicaCounter GetCounter(ModelView model)
    {
        if (_counter is null || !ReferenceEquals(_counter.Model, model))
            _counter = new ModelReplicaCounter(Nodes, model);
        return _counter;
    }

    private static SliceReplicaCount ToCount(
        SliceReplicaTally tally, ImmutableArray<ReplicaCountingExplanation> verdicts) => new(
        tally.Counts.Target, tally.Counts.Durable, tally.Counts.Recent, tally.Counts.Online, tally.Counts.Claims,
        tally.Need, tally.Urgency, verdicts)
        { Staying = tally.Counts.StayingDurable, IsLost = tally.IsLost };
}
