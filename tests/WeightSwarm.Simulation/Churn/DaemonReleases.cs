using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Trims as the daemon does while no model lacks space. Once a day, each node that has been up for a week asks Core
/// which slices it should trim, of those that have been above their target plus the margin for a week.
/// </summary>
internal sealed class DaemonReleases(ChurnWorld world, ChurnViews views) : ChurnReleases(world)
{
    // Since when each slice has had more present holders than the target plus the margin.
    private readonly long?[] _aboveSinceMs = new long?[world.Slices.Length];

    public void OnSliceChanged(int number) =>
        _aboveSinceMs[number] = World.Slices[number].Present > TrimFloor ? _aboveSinceMs[number] ?? World.NowMs : null;

    public void OnDay()
    {
        var settledMs = World.NowMs - World.Timings.SurplusMs;
        foreach (var model in World.Catalogue.Models)
        {
            var slices = model.SliceNumbers.Where(slice => _aboveSinceMs[slice] <= settledMs).ToList();
            if (slices.Count == 0) continue;
            var view = views.Build(default, [model]);
            var order = new ReplicaRetentionRanking(view, view.Models[0], World.Now);
            foreach (var node in slices.SelectMany(slice => World.Slices[slice].Holders).Distinct()
                .Select(number => World.Nodes[number]).Where(node => node.On && node.OnSinceMs <= settledMs))
            {
                if (order.IsKeeper(node.Id)) continue;
                var reader = new PeerReplicaFinder(view, node.Id, World.Now);
                foreach (var slice in slices)
                    if (World.Slices[slice].Holders.Contains(node.Number)
                        && reader.IsSurplus(model.Entry.ModelId, slice - model.FirstSlice))
                        StartRelease(slice, node.Number, slot: 0);
            }
        }
    }
}
