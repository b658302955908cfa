using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// The higher-ranked nodes that are fetching a model and will get to a given slice. A node announces only a few fetches
/// at a time, so other nodes must leave the remaining slices to it, or no node would get a complete copy.
/// </summary>
/// <param name="Count">Number of such nodes.</param>
/// <param name="Slices">How many slices of the model they have together, adding up partly fetched ones.</param>
internal readonly record struct HigherRankedFetchers(int Count, int Slices)
{
    /// <summary>
    /// Returns how many fetch announcement timeouts this node waits for the higher-ranked nodes to gain a slice; 0 if
    /// they are fewer than the replicas needed. Each extra node adds one, since several slow fetches suggest a slow
    /// source. If the slice has one replica left and no announced fetch, at least two such nodes are required.
    /// </summary>
    public int GetPatience(SliceReplicaTally tally)
    {
        var wanted = tally is { Urgency: RepairUrgency.U0, Counts.Claims: 0 } ? Math.Max(2, tally.Need) : tally.Need;
        return Math.Max(0, Count - wanted + 1);
    }
}
