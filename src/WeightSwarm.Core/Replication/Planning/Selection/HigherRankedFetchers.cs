using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// The nodes that are ahead of this one in line to store a slice, and are already downloading other slices of the same
/// model. A node announces only a few downloads at a time. Other nodes must leave the remaining slices to it, or no
/// node would get a complete copy.
/// </summary>
/// <param name="Count">Number of such nodes.</param>
/// <param name="Slices">How many slices of the model they have together, adding up partly fetched ones.</param>
internal readonly record struct HigherRankedFetchers(int Count, int Slices)
{
    /// <summary>
    /// Returns how long this node leaves a slice to the nodes ahead of it while they make no progress, in multiples of
    /// a fetch announcement's lifetime. The result is 0 if there are fewer such nodes than missing replicas, and 1 if
    /// there are just enough. Each extra node adds 1, since several slow fetches suggest a slow source. For a slice
    /// with one replica left that nobody is fetching, "enough" means at least two nodes.
    /// </summary>
    public int GetPatience(SliceReplicaTally tally)
    {
        var wanted = tally is { Urgency: RepairUrgency.U0, Counts.Claims: 0 } ? Math.Max(2, tally.Need) : tally.Need;
        return Math.Max(0, Count - wanted + 1);
    }
}
