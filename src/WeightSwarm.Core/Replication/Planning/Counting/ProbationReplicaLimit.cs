using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Limits how many replicas of one slice count on nodes that are on probation. Keys cost nothing, so an attacker could
/// create enough nodes to hold every replica. At most floor(N/3) replicas therefore count on new nodes or on nodes
/// discredited by audits (<see cref="DiscreditedNodes"/>). <para> The limit is relaxed where it cannot be met. Let E be
/// the number of established nodes in distinct failure domains that hold a staying replica or could take one now,
/// capped at N - floor(N/3). The limit is N - E, so a network whose established nodes are few or full still gets N
/// replicas. </para> <para> Suppose that all nodes on probation are hostile and vanish together. A slice without need
/// or claims had C staying replicas on established nodes and Y on others, with C + Y >= N and Y &lt;= N - E. So C >= E
/// replicas remain: as many as the established nodes could hold, up to N - floor(N/3). A replica on probation never
/// displaces an established one, because those are counted first. The same limit covers claims, so they cannot keep an
/// established node from fetching the slice. </para>
/// </summary>
internal sealed class ProbationReplicaLimit(PlannerNodeTable nodes, ModelView model, int target)
{
    private int _slice, _counted, _established;
    private int? _max;

    /// <summary>
    /// Returns how many replicas and fetch claims of nodes on probation (new or distrusted) may count. Call it only
    /// after all established holders have been counted.
    /// </summary>
    public int GetMax() => _max ??= target - CountEstablished(target - target / 3);

    /// <summary>How many more replicas or fetch claims of nodes on probation (new or distrusted) would count.</summary>
    public int Remaining => GetMax() - _counted;

    /// <summary>Resets the count for another slice.</summary>
    public void StartSlice(int slice) => (_slice, _counted, _established, _max) = (slice, 0, 0, null);

    /// <summary>Records a replica on an established node (one not on probation) that intends to keep it.</summary>
    public void AddEstablished() => _established++;

    /// <summary>Records a replica or fetch claim of a node on probation, even if it exceeds the limit.</summary>
    public void Add() => _counted++;

    /// <summary>Counts the nodes not on probation that keep a replica or could store one, up to a maximum.</summary>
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
