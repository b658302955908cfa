using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Trims as the daemon does. Once a day, each node that has been up for a week asks Core which slices it should trim,
/// of those that have been above their target for a week.
/// </summary>
internal sealed class DaemonReleases(ChurnWorld world, ChurnViews views) : ChurnReleases(world)
{
    // Since when each slice has had more present holders than the target, and than the target plus the margin.
    private readonly (long? Target, long? Margin)[] _aboveSinceMs = new (long?, long?)[world.Slices.Length];

    public void OnSliceChanged(int number)
    {
        var present = World.Slices[number].Present;
        ref var since = ref _aboveSinceMs[number];
        since = (present > World.Setting.Policy.Copies ? since.Target ?? World.NowMs : null,
            present > TrimFloor ? since.Margin ?? World.NowMs : null);
    }

    public void OnDay()
    {
        var settledMs = World.NowMs - World.Timings.SurplusMs;
        foreach (var model in World.Catalogue.Models)
        {
            var slices = model.SliceNumbers.Where(slice => _aboveSinceMs[slice].Target <= settledMs).ToList();
            if (slices.Count == 0) continue;
            var view = views.Build(default, [model]);
            var order = new ReplicaRetentionRanking(view, view.Models[0], World.Now);
            foreach (var node in slices.SelectMany(slice => World.Slices[slice].Holders).Distinct()
                .Select(number => World.Nodes[number]).Where(node => node.On && node.OnSinceMs <= settledMs))
            {
                if (order.IsKeeper(node.Id)) continue;
                var isFragment = order.IsFragment(node.Id);
                var reader = new PeerReplicaFinder(view, node.Id, World.Now);
                foreach (var slice in slices)
                    if ((isFragment || _aboveSinceMs[slice].Margin <= settledMs)
                        && World.Slices[slice].Holders.Contains(node.Number)
                        && reader.IsSurplus(model.Entry.ModelId, slice - model.FirstSlice))
                        StartRelease(slice, node.Number, slot: 0, isFragment);
            }
        }
    }
}
