using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>
/// A set of nodes that have all the durable replicas of some slices, so that their joint failure loses the model.
/// </summary>
/// <param name="Copies">The number of nodes; 0 if the slices are lost already.</param>
/// <param name="FirstSlice">The first of those slices.</param>
public readonly record struct MinimalCutSet(int Copies, int FirstSlice);

/// <summary>
/// Finds a model's minimal cut sets: the sets of nodes whose joint failure would lose a slice, and thus the model. If
/// every node that stores the model has all of it, there is one such set, whatever the model's size. An instance is
/// valid for one view at one time, and is not thread-safe.
/// </summary>
public sealed class MinimalCutSetFinder(SwarmView view, Instant now)
{
    private readonly PlannerNodeTable _nodes = new(view, now);

    /// <summary>Returns the minimal sets of nodes whose joint failure would lose the model, smallest first.</summary>
    public IReadOnlyList<MinimalCutSet> Find(ModelReplicationSnapshot model)
    {
        var counter = new ModelReplicaCounter(_nodes, model);
        List<(int[] Holders, int Slice)> runs = [];
        List<int> holders = [];
        foreach (var (slice, _) in ColocatedSliceRange.Split(model, _nodes.View))
        {
            counter.Count(slice, withOwnClaim: true);
            holders.Clear();
            for (var holder = 0; holder < counter.Statuses.Length; holder++)
                if (counter.Statuses[holder] == ReplicaCountingDecision.Counted)
                    holders.Add(holder);
            if (runs.Count == 0 || !holders.SequenceEqual(runs[^1].Holders)) runs.Add(([.. holders], slice));
        }
        List<(int[] Holders, int Slice)> minimal = [];
        foreach (var run in runs.OrderBy(run => run.Holders.Length))
            if (!minimal.Exists(smaller => !smaller.Holders.AsSpan().ContainsAnyExcept(run.Holders)))
                minimal.Add(run);
        return [.. minimal.Select(set => new MinimalCutSet(set.Holders.Length, set.Slice))];
    }
}
