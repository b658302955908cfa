using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// The nodes ahead of this one that are working through a model and will reach a given slice. A node claims only a few
/// slices at a time, so the others must leave the rest to it, or no copy would be whole.
/// </summary>
/// <param name="Count">Number of such nodes.</param>
/// <param name="Slices">How many slices of the model they have together, adding up partly fetched ones.</param>
internal readonly record struct WorkersAhead(int Count, int Slices)
{
    /// <summary>
    /// Returns for how many claim lifetimes without a further slice this node waits for the workers; 0 if they are too
    /// few for the need. Each surplus worker adds one: if more nodes did not speed up the copy, the source is the
    /// limit. An unclaimed last replica is never left to a single node.
    /// </summary>
    public int GetPatience(SliceReplicaTally tally)
    {
        var wanted = tally is { Urgency: RepairUrgency.U0, Counts.Claims: 0 } ? Math.Max(2, tally.Need) : tally.Need;
        return Math.Max(0, Count - wanted + 1);
    }
}
