using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Counts the models for which this node holds one of the last replicas.</summary>
internal static class LastReplicaStatusReporter
{
    /// <summary>
    /// Adds two counts to the status reply: models for which this node stores the only replica of some model slice, and
    /// models for which it stores one of the last two.
    /// </summary>
    public static void AddTo(
        StatusReply reply, SwarmView view, IReadOnlyDictionary<Hash256, SliceSet> held, Instant now)
    {
        var counter = new SliceReplicaCounter(view, now);
        foreach (var model in view.Watched)
        {
            if (!held.TryGetValue(model.Entry.ModelId, out var slices) || slices.IsEmpty) continue;
            var minReplicas = UniformSliceRange.Split(model, view).Where(run => run.Overlaps(slices))
                .Min(run => (int?)counter.Count(model, run.First).Durable);
            if (minReplicas <= 1) reply.ModelsOnlyHere++;
            if (minReplicas <= 2) reply.ModelsLastCopies++;
        }
    }
}
