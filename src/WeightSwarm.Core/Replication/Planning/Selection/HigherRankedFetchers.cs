using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// The nodes that are ahead of this one in line for a slice, and are already fetching other slices of its model. A node
/// claims only a few slices at a time, so this node must wait for them, or the copy would be split across nodes.
/// </summary>
/// <param name="Count">Number of such nodes.</param>
/// <param name="Slices">Their total progress on the model, in slices, including partly fetched ones.</param>
/// <param name="MinForLastCopy">How many nodes should work on a model that has only one replica.</param>
/// <param name="HaveFiles">Whether enough of them have the slice's files for another model.</param>
internal readonly record struct HigherRankedFetchers(int Count, int Slices, int MinForLastCopy, bool HaveFiles = false)
{
    /// <summary>
    /// Whether space is scarce and the slice's next replica is allocated to another node. Not every missing replica
    /// may fit, so a worker for each would fill the disks with fragments. One is enough, or two for a last replica.
    /// </summary>
    public bool IsAllocatedElsewhere { get; init; }

    /// <summary>
    /// Returns how many fetch claim lifetimes to wait if these nodes stall: 0 if there are too few of them, and 1 if
    /// enough. Each node beyond the missing replicas adds 1, because if all are slow, the source is probably the cause.
    /// </summary>
    public int GetTimeoutFactor(SliceReplicaTally tally, int need)
    {
        var isLastCopy = tally is { Urgency: RepairUrgency.LastCopy, Counts.Claims: 0 };
        var wanted = isLastCopy ? Math.Max(MinForLastCopy, need) : need;
        if (Count >= wanted) return Count - wanted + 1;
        var wantedIfScarce = isLastCopy ? 2 : 1;
        return IsAllocatedElsewhere && Count >= wantedIfScarce ? 1 : 0;
    }
}
