using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Limits how many replicas of a model slice count on untrusted nodes: new ones, and those discredited by audits
/// (<see cref="RepeatedAuditFailureFinder"/>). Keys cost nothing, so an attacker could create enough nodes to hold
/// every replica. Of a target of N replicas, at most floor(N/3) therefore count on untrusted nodes. <para> The limit is
/// relaxed where it cannot be met. Let E be the number of trusted nodes in distinct failure domains that keep a replica
/// or could take one now, capped at N - floor(N/3). The limit is N - E, so a network whose trusted nodes are few or
/// full still gets N replicas. </para> <para> Suppose that all untrusted nodes vanish together. A fully replicated
/// slice had C replicas kept on trusted nodes and Y on others, with C + Y >= N and Y &lt;= N - E. So C >= E replicas
/// remain: as many as the trusted nodes could hold, up to N - floor(N/3). Trusted nodes are counted first, so their
/// replicas are never displaced. The limit also applies to announced fetches, so these cannot keep a trusted node from
/// fetching the slice. </para>
/// </summary>
internal sealed class UntrustedNodeReplicaLimit(PlannerNodeTable nodes, ModelReplicationSnapshot model, int target)
{
    private int _slice, _counted, _established;
    private int? _max;

    /// <summary>
    /// Returns how many replicas on untrusted nodes (new, or repeatedly failing audits) may count towards the replica
    /// target, including those still being fetched. Call it only after all replicas on trusted nodes have been counted.
    /// </summary>
    public int GetMax() => _max ??= target - CountEstablished(target - target / 3);

    /// <summary>
    /// How many more replicas on untrusted nodes, including those still being fetched, may count towards the slice's
    /// replica target.
    /// </summary>
    public int Remaining => GetMax() - _counted;

    /// <summary>Resets the count for another model slice.</summary>
    public void StartSlice(int slice) => (_slice, _counted, _established, _max) = (slice, 0, 0, null);

    /// <summary>Records a replica on a trusted node that intends to keep it.</summary>
    public void AddEstablished() => _established++;

    /// <summary>Records a replica or announced fetch on an untrusted node, even if it exceeds the limit.</summary>
    public void Add() => _counted++;

    /// <summary>Counts the trusted nodes that keep a replica or could store one, up to a maximum.</summary>
    private int CountEstablished(int max)
    {
        var found = Math.Min(max, _established);
        var bytes = model.Entry.GetSliceBytes(_slice);
        var bucket = nodes.GetBucket(model.Entry);
        for (var node = 0; node < nodes.Count && found < max; node++)
            if (!nodes.OnProbation[node] && nodes.FreeBytes[node] >= bytes && !nodes.IsHolding(node) &&
                !nodes.Declines.IsDeclined(node, model.Entry) && nodes.FollowsBucket(node, bucket) &&
                nodes.TryReserve(node))
                found++;
        return found;
    }
}
