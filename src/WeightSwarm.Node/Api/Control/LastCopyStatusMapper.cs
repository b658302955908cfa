using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Reports for how many models this node holds one of the last replicas.</summary>
internal static class LastCopyStatusMapper
{
    /// <summary>
    /// Adds to the status reply how many models have a slice stored only on this node, and how many have one with at
    /// most one other replica.
    /// </summary>
    public static void AddTo(
        StatusReply reply, SwarmView view, IReadOnlyDictionary<Hash256, SliceSet> held, Instant now)
    {
        var counter = new SliceReplicaCounter(view, now);
        foreach (var model in view.Watched)
        {
            if (!held.TryGetValue(model.Entry.ModelId, out var slices) || slices.IsEmpty) continue;
            var minReplicas = slices.Slices.Min(slice => counter.Count(model, slice).Durable);
            if (minReplicas <= 1) reply.ModelsOnlyHere++;
            if (minReplicas <= 2) reply.ModelsLastCopies++;
        }
    }
}
