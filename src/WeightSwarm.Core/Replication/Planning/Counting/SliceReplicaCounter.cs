using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Counts the replicas of a model slice and explains which of them count. <para> Not every advertised replica is
/// reliable: two machines behind one router fail together, a node that has been offline for a week may never return,
/// and a draining node is about to leave. Within a failure domain, the counter prefers the node that was online most
/// recently, as graded by <c>NodeOnlineStatus</c>, then one that is not draining, then the lowest id.
/// <see cref="ReplicaDeficitCalculator"/> decides how many more replicas are needed. </para>
/// <para>An instance is valid for one view at one time, and is not thread-safe.</para>
/// </summary>
public sealed class SliceReplicaCounter
{
    private readonly PlannerNodeTable _nodes;
    private ModelReplicaCounter? _tally;

    /// <summary>Creates a replica counter for a snapshot of the network.</summary>
    public SliceReplicaCounter(SwarmView view, Instant now) => _nodes = new PlannerNodeTable(view, now);

    /// <summary>Counts the replicas of one model slice, without the per-node explanations.</summary>
    public SliceReplicaCount Count(ModelReplicationSnapshot model, int slice) =>
        ToCount(GetModelTally(model).Count(slice, withOwnClaim: true), []);

    /// <summary>
    /// Counts the replicas of one model slice and explains, in node id order, whether each node that stores or fetches
    /// it counts.
    /// </summary>
    public SliceReplicaCount Explain(ModelReplicationSnapshot model, int slice)
    {
        var tally = GetModelTally(model);
        var count = tally.Count(slice, withOwnClaim: true);
        return ToCount(count, new ReplicaCountExplainer(_nodes, tally, slice, count).Write());
    }

    internal PlannerNodeTable Nodes => _nodes;

    internal SliceReplicaTally TallySlice(ModelReplicationSnapshot model, int slice) =>
        GetModelTally(model).Count(slice, withOwnClaim: true);

    private ModelReplicaCounter GetModelTally(ModelReplicationSnapshot model)
    {
        if (_tally is null || !ReferenceEquals(_tally.Model, model)) _tally = new ModelReplicaCounter(_nodes, model);
        return _tally;
    }

    private static SliceReplicaCount ToCount(
        SliceReplicaTally tally, ImmutableArray<ReplicaCountingExplanation> verdicts) =>
        new(
        tally.Counts.Target, tally.Counts.Durable, tally.Counts.Recent, tally.Counts.Online, tally.Counts.Claims,
        tally.Need, tally.Urgency, verdicts);
}
