using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// The result of counting one slice's replicas. It refers to buffers that the next count reuses, so it is stale once
/// any slice is counted in the same <see cref="PlannerNodeTable"/>. Reading a result then throws
/// <see cref="InvalidOperationException"/>. Copy <see cref="Tally"/> to keep the numbers.
/// </summary>
internal readonly struct CountedSlice(CountedSlice.Results results, SliceMarks marks, int slice)
{
    /// <summary>The buffers that one <see cref="ModelReplicaCounter"/> fills for each of its slices.</summary>
    internal sealed class Results(
        ModelReplicaCounter counter, ReplicaCountingDecision[] statuses, List<(FetchClaim Claim, int Node)> validClaims,
        UntrustedNodeReplicaLimit limit)
    {
        public ModelReplicaCounter Counter => counter;
        public ReplicaCountingDecision[] Statuses => statuses;
        public List<(FetchClaim Claim, int Node)> ValidClaims => validClaims;
        public UntrustedNodeReplicaLimit Limit => limit;
        public bool ReliesOnUnlocated { get; set; }

        // A field, so that this large struct is not copied on every access.
        public SliceReplicaTally Tally;
    }

    /// <summary>The counter, which can count the slice again and describes the model's holders.</summary>
    public ModelReplicaCounter Counter => results.Counter;

    public ModelView Model => Counter.Model;

    /// <summary>The slice's number in its model.</summary>
    public int Slice => slice;

    public SliceMarks Marks => marks;

    public ref readonly SliceReplicaTally Tally => ref Current.Tally;

    /// <summary>For each of the model's holders, whether its replica counts towards the target.</summary>
    public ReadOnlySpan<ReplicaCountingDecision> Statuses => Current.Statuses;

    /// <summary>The fetch claims that count as replicas in progress, best first, with node indexes.</summary>
    public IReadOnlyList<(FetchClaim Claim, int Node)> ValidClaims => Current.ValidClaims;

    /// <summary>
    /// How many more replicas on untrusted nodes (on probation) may count towards the replica target.
    /// </summary>
    public int ProbationLeft => Current.Limit.Remaining;

    /// <summary>The slice's <see cref="UntrustedNodeReplicaLimit"/>, which includes replicas in progress.</summary>
    public int ProbationMax => Current.Limit.GetMax();

    /// <summary>Whether only an unlocated replica counts, so that the next located one adds nothing.</summary>
    public bool ReliesOnUnlocated => Current.ReliesOnUnlocated;

    private Results Current
    {
        get
        {
            marks.ThrowIfStale();
            return results;
        }
    }

    /// <summary>Whether a node's fetch claim is among the <see cref="ValidClaims"/>.</summary>
    public bool HasValidClaim(NodeId node)
    {
        foreach (var (claim, _) in Current.ValidClaims)
            if (claim.Node == node)
                return true;
        return false;
    }
}
