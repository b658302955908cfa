using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Limits how many replicas of a model slice count on untrusted nodes: new ones, and those that failed audits
/// (<see cref="RepeatedAuditFailureFinder"/>). Anyone can create node identities for free, so an attacker could
/// otherwise hold every replica. Of a target of N, at most floor(N/3) count on untrusted nodes. <para>The limit rises
/// if trusted nodes are few or full, so that the slice still gets N replicas. It is N - E, where E is the number of
/// trusted nodes in distinct failure domains that keep a replica or could take one now, capped at N - floor(N/3). A
/// fully replicated slice therefore keeps at least E replicas if all untrusted nodes vanish.</para> <para>Trusted nodes
/// are counted first, so their replicas are never displaced. The limit also applies to fetch claims, so these cannot
/// keep a trusted node from fetching the slice.</para>
/// </summary>
internal sealed class UntrustedNodeReplicaLimit(PlannerNodeTable nodes, ModelView model, int target)
{
    private int _slice, _counted, _established, _expected;
    private int? _max;
    private SliceMarks _marks;

    /// <summary>
    /// Returns how many untrusted replicas may count. Call it after the last <see cref="AddEstablished"/>.
    /// </summary>
    public int GetMax() => _max ??= target - CountEstablished(target - target / 3);

    public int Remaining => GetMax() - _counted;

    public void StartSlice(int slice, SliceMarks marks)
    {
        (_slice, _marks) = (slice, marks);
        (_counted, _established, _expected, _max) = (0, 0, 0, null);
    }

    /// <summary>
    /// Records a replica on a trusted node that is not about to delete it. It <paramref name="isExpected"/> if the node
    /// is online or away as usual.
    /// </summary>
    public void AddEstablished(bool isExpected) =>
        (_established, _expected) = (_established + 1, _expected + (isExpected ? 1 : 0));

    /// <summary>
    /// Counts a replica or fetch claim of an untrusted node. <see cref="Remaining"/> may become negative.
    /// </summary>
    public void Add() => _counted++;

    /// <summary>Counts the trusted nodes that keep a replica or could store one, up to a maximum.</summary>
    private int CountEstablished(int max)
    {
        // A holder that may have died must not keep a new member's replica from being the second.
        var found = Math.Min(max, _expected < Math.Min(2, target) ? _expected : _established);
        var bytes = model.Entry.GetSliceBytes(_slice);
        var bucket = nodes.GetBucket(model.Entry);
        for (var node = 0; node < nodes.Count && found < max; node++)
            if (!nodes.OnProbation[node] && nodes.FreeBytes[node] >= bytes && !_marks.IsHolding(node) &&
                !nodes.Declines.IsDeclined(node, model.Entry) && nodes.FollowsBucket(node, bucket) &&
                _marks.TryReserve(node))
                found++;
        return found;
    }
}
