using WeightSwarm.Core.Cluster.Views;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Limits how many replicas of a model slice count on untrusted nodes: new ones, and those that failed audits
/// (<see cref="RepeatedAuditFailureFinder"/>). Anyone can create node identities for free, so an attacker could
/// otherwise hold every replica.
/// </summary>
/// <remarks>
/// <para>Example: the target is 3. If two trusted nodes keep the slice or could take it, one untrusted replica counts.
/// If only one trusted node can, two count, so that the slice still gets 3 replicas.</para>
/// <para>For a target of N, the limit is N - E. E is the number of trusted nodes in distinct failure domains that keep
/// a replica or could take one now, capped at N - floor(N/3). A fully replicated slice therefore keeps at least E
/// replicas if all untrusted nodes vanish.</para>
/// <para>Trusted nodes are counted first, so their replicas are never displaced. The limit also applies to fetch
/// claims, so these cannot keep a trusted node from fetching the slice.</para>
/// </remarks>
internal sealed class UntrustedNodeReplicaLimit(PlannerNodeTable nodes, ModelView model, int target)
{
    private int _slice, _untrusted, _trusted, _expected;
    private int? _max;
    private SliceMarks _marks;

    /// <summary>
    /// Returns how many untrusted replicas may count. Call it after the last <see cref="AddTrusted"/>.
    /// </summary>
    public int GetMax() => _max ??= target - CountTrusted(target - target / 3);

    public int Remaining => GetMax() - _untrusted;

    public void StartSlice(int slice, SliceMarks marks)
    {
        (_slice, _marks) = (slice, marks);
        (_untrusted, _trusted, _expected, _max) = (0, 0, 0, null);
    }

    /// <summary>
    /// Records a replica on a trusted node that is not about to delete it. It <paramref name="isExpected"/> if the node
    /// is online or away as usual.
    /// </summary>
    public void AddTrusted(bool isExpected)
    {
        _trusted++;
        if (isExpected) _expected++;
    }

    /// <summary>
    /// Counts a replica or fetch claim of an untrusted node. <see cref="Remaining"/> may become negative.
    /// </summary>
    public void Add() => _untrusted++;

    /// <summary>Counts the trusted nodes that keep a replica or could store one, up to a maximum.</summary>
    private int CountTrusted(int max)
    {
        // A holder that may have died must not keep a new member's replica from being the second.
        var hasEnoughExpected = _expected >= Math.Min(2, target);
        var found = Math.Min(max, hasEnoughExpected ? _trusted : _expected);
        var bytes = model.Entry.GetSliceBytes(_slice);
        for (var node = 0; node < nodes.Count && found < max; node++)
        {
            if (nodes.OnProbation[node] || nodes.FreeBytes[node] < bytes || _marks.IsHolding(node)) continue;
            if (nodes.Declines.IsDeclined(node, model.Entry)) continue;
            // Only one node of each failure domain is counted.
            if (_marks.TryReserve(node)) found++;
        }
        return found;
    }
}
