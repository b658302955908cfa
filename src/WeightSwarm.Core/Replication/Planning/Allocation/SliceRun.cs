using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>
/// Consecutive slices of equal size that have the same replicas, both real and allocated. Nodes are given by their
/// index in the <see cref="PlannerNodeTable"/>.
/// </summary>
/// <param name="First">The first slice.</param>
/// <param name="Count">The number of slices, at least 1.</param>
/// <param name="SliceBytes">The size of each.</param>
/// <param name="Replicas">The real replicas of each.</param>
internal sealed record SliceRun(int First, int Count, long SliceBytes, RunReplicas Replicas)
{
    /// <summary>The nodes to which further replicas are allocated, in the order of their copies.</summary>
    public ImmutableArray<int> Takers { get; init; } = [];

    /// <summary>How many replicas the <see cref="Takers"/> add to the count.</summary>
    public int Added { get; init; }

    /// <summary>The <see cref="SpaceAllocation"/>'s tier in which the first taker was chosen.</summary>
    public int Tier { get; init; }

    public long Bytes => Count * SliceBytes;

    /// <summary>The replicas that stay, are being fetched or are allocated.</summary>
    public int Copies => Replicas.Tally.StayingCopies + Added;

    /// <summary>Whether another replica is needed, and can be downloaded now or when a holder wakes up.</summary>
    public bool IsOpen => Replicas.HasSource && Replicas.Tally.Need > Added;

    /// <summary>Whether one more replica lets an owner take these slices' space back.</summary>
    public bool CompletesHandover => Replicas.Tally.IsLeaving
        && Copies + 1 == Math.Min(ReplicationPolicy.HandoverFloor, Replicas.Tally.Counts.Target);

    public IEnumerable<int> Slices => Enumerable.Range(First, Count);

    /// <summary>Returns the marks of these slices, which makes the table's earlier ones stale.</summary>
    public SliceMarks Mark(PlannerNodeTable nodes)
    {
        var marks = nodes.StartSlice(Replicas.Tally.Counts.Target);
        foreach (var (node, kind) in Replicas.Exclusions)
            if (kind == NodeExclusionKind.Holding) marks.MarkHolding(node);
            else if (kind == NodeExclusionKind.Occupied) marks.MarkOccupied(node);
        foreach (var node in Takers)
        {
            marks.MarkHolding(node);
            marks.MarkOccupied(node);
        }
        return marks;
    }
}

/// <summary>The lasting parts of a <see cref="CountedSlice"/>.</summary>
/// <param name="Tally">The counts, with this node's own fetch.</param>
/// <param name="Exclusions">The slice's <see cref="SliceMarks.Exclusions"/>.</param>
/// <param name="Keepers">The counted holders that are not leaving, and are online or expected back within a
/// day.</param>
/// <param name="HasSource">Whether such a holder, any online one or the origin has the slice.</param>
/// <param name="ProbationLeft">How many more replicas on nodes on probation would count.</param>
/// <param name="ReliesOnUnlocated">Whether the next located replica only replaces an unlocated one.</param>
internal sealed record RunReplicas(
    SliceReplicaTally Tally, ImmutableArray<(int Node, NodeExclusionKind Kind)> Exclusions, ImmutableArray<int> Keepers,
    bool HasSource, int ProbationLeft, bool ReliesOnUnlocated);
