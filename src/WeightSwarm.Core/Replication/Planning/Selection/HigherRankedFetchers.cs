using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// The nodes that outrank this one for a slice and are already fetching other slices of its model. A node claims only a
/// few slices at a time, so this node must wait for them, or nobody would get a complete copy.
/// </summary>
/// <param name="Count">Number of such nodes.</param>
/// <param name="Slices">Total slices of the model that they have. Two half-fetched slices count as one.</param>
internal readonly record struct HigherRankedFetchers(int Count, int Slices)
{
    /// <summary>
    /// Returns how long this node waits for these nodes if they stall, in fetch claim lifetimes. It is 0 if they are
    /// too few to make the missing replicas, and 1 if they are just enough. Each extra node adds 1, because if all of
    /// them are slow, the source is probably the cause. A last replica that nobody is fetching needs two nodes.
    /// </summary>
    public int GetTimeoutFactor(SliceReplicaTally tally)
    {
        var wanted = tally is { Urgency: RepairUrgency.U0, Counts.Claims: 0 } ? Math.Max(2, tally.Need) : tally.Need;
        return Math.Max(0, Count - wanted + 1);
    }
}
