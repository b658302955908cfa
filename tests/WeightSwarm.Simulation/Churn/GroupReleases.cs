using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Trims as <see cref="GroupPolicy"/> does. A surplus that a node has seen for a week of uptime becomes a release
/// candidate, and the holders take turns in reverse order of their scores.
/// </summary>
internal sealed class GroupReleases(ChurnWorld world) : ChurnReleases(world)
{
    private readonly SortedDictionary<int, long> _surplusSince = [];

    public void OnSliceChanged(int number)
    {
        // Every present holder sees all the others.
        if (World.Slices[number].Present <= TrimFloor)
        {
            if (_surplusSince.Count > 0) _surplusSince.Remove(number);
        }
        else if (_surplusSince.TryAdd(number, World.NowMs))
            World.Schedule(World.NowMs + World.Timings.SurplusMs, ChurnEventKind.Trim, number);
    }

    public override void OnEvent(ScheduledEvent scheduled)
    {
        if (scheduled.Kind == ChurnEventKind.Trim) ProposeTrims(scheduled.Subject);
        else base.OnEvent(scheduled);
    }

    private void ProposeTrims(int number)
    {
        if (!_surplusSince.TryGetValue(number, out var since)) return;
        var order = World.Slices[number].Holders.Where(h => World.Nodes[h].IsPresent)
            .OrderByDescending(h => GetScore(World.Nodes[h], number)).ToList();
        var retryMs = long.MaxValue;
        foreach (var holder in order)
        {
            var due = Math.Max(since, World.Nodes[holder].OnSinceMs) + World.Timings.SurplusMs;
            if (due > World.NowMs) retryMs = Math.Min(retryMs, due);
            else if (World.Nodes[holder].On)
                StartRelease(number, holder, order.IndexOf(holder) - (order.Count - 1 - TrimFloor));
        }
        if (retryMs < long.MaxValue) World.Schedule(retryMs, ChurnEventKind.Trim, number);
    }

    private ulong GetScore(ChurnNode node, int number) => RendezvousHashing.ComputeScore(
        World.Catalogue.GetOrderDigest(number), node.Digest, RendezvousHashing.GetWeight(node.DonatedBytes));
}
