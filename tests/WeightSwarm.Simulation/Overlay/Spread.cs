using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>Tracks how long records take to reach the nodes that were running when they were published.</summary>
internal sealed class Spread
{
    private readonly OverlayWorld _world;
    private readonly Dictionary<Hash256, Followed> _followed = [];

    public Spread(OverlayWorld world)
    {
        _world = world;
        world.Heard = (_, record) =>
        {
            if (_followed.TryGetValue(record.Id, out var followed))
                followed.DelaysMs.Add(world.NowMs - followed.BornMs);
        };
    }

    private sealed record Followed(long BornMs, int Nodes)
    {
        public List<long> DelaysMs { get; } = [];
    }

    /// <summary>Number of deliveries made and expected.</summary>
    public (long Reached, long All) Reach =>
        (_followed.Values.Sum(f => f.DelaysMs.Count), _followed.Values.Sum(f => (long)f.Nodes));

    /// <summary>Publishes a node record and tracks it.</summary>
    public void Publish(OverlayNode from)
    {
        var record = _world.NodeRecord(from.Number);
        _followed.Add(record.Id, new Followed(_world.NowMs, _world.Nodes.Count(n => n.Up) - 1));
        from.Publish(record);
    }

    public void Forget() => _followed.Clear();

    /// <summary>Returns the deliveries made within the given time, per million expected.</summary>
    public long ReachedWithin(long ms) =>
        _followed.Values.Sum(f => f.DelaysMs.Count(d => d <= ms)) * 1_000_000L / Math.Max(1, Reach.All);

    /// <summary>
    /// Returns a quantile (per thousand) of the delivery delay in ms; -1 if there were no deliveries.
    /// </summary>
    public long DelayMs(int perThousand)
    {
        var sorted = _followed.Values.SelectMany(f => f.DelaysMs).Order().ToList();
        if (sorted.Count == 0) return -1;
        return sorted[(int)Math.Min(sorted.Count - 1, (long)sorted.Count * perThousand / 1000)];
    }
}
