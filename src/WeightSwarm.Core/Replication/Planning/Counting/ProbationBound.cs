using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// How many copies of one slice may count on nodes that are on probation. Keys are free: whoever wants to hold every
/// copy of a slice only has to make enough nodes. So of N wanted copies at most floor(N/3) may be on nodes that this
/// node has not known for long, and the others are wanted from nodes that it has. Nodes that their audits discredit
/// (<see cref="Discredit"/>) count as being on probation.
/// <para>
/// The bound gives way where it could not be kept. Let E be the number of established nodes that hold a copy which
/// stays or could take one now, no two in one failure domain, but at most N - floor(N/3): the bound is N - E. So a
/// network that has few established nodes, or whose established nodes are full, still gets its N copies.
/// </para>
/// <para>
/// What follows: let all nodes on probation be hostile and vanish at once. A slice without need and claims had C
/// staying copies on established nodes and Y on others with C + Y >= N and Y &lt;= N - E, so that C >= E copies are
/// left: as many as the established nodes could have, and N - floor(N/3) if they could have those. A copy on probation
/// displaces no established one, since those are counted first. Claims of such nodes count within the same bound, so
/// that they keep no established node from taking its part.
/// </para>
/// </summary>
internal sealed class ProbationBound(NodeIndex nodes, ModelView model, int target)
{
    private int _slice, _counted, _established;
    private int? _max;

    /// <summary>How many copies and claims of nodes on probation may count. It is asked for after all established
    /// holders are counted.</summary>
    public int Max() => _max ??= target - EstablishedUpTo(target - target / 3);

    /// <summary>How many more of them would count.</summary>
    public int Left => Max() - _counted;

    /// <summary>Begins the count of another slice.</summary>
    public void Begin(int slice) => (_slice, _counted, _established, _max) = (slice, 0, 0, null);

    /// <summary>An established node holds a copy that stays.</summary>
    public void AddEstablished() => _established++;

    /// <summary>A copy or a claim of a node on probation was counted, or would have been but for the bound.</summary>
    public void Add() => _counted++;

    /// <summary>How many established nodes hold a copy that stays, or could take one; at most so many.</summary>
    private int EstablishedUpTo(int max)
    {
        var found = Math.Min(max, _established);
        var bytes = model.Entry.SliceBytes(_slice);
        var bucket = nodes.BucketOf(model.Entry);
        for (var node = 0; node < nodes.Count && found < max; node++)
            if (!nodes.OnProbation[node] && nodes.Room[node] >= bytes && !nodes.IsHolding(node) &&
                !nodes.Consent.IsDeclined(node, model.Entry) && nodes.HearsOf(node, bucket) &&
                nodes.TryReserve(node))
                found++;
        return found;
    }
}
