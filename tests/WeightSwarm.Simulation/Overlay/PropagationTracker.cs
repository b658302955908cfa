using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.Overlay;

/// <summary>Tracks how long records take to reach the nodes that were running when they were published.</summary>
internal sealed class PropagationTracker
{
    private readonly OverlayWorld _world;
    private readonly Dictionary<Hash256, TrackedRecord> _tracked = [];

    public PropagationTracker(OverlayWorld world)
    {
        _world = world;
        world.RecordReceived = (_, record) =>
        {
            if (_tracked.TryGetValue(record.Id, out var tracked))
                tracked.DelaysMs.Add(world.NowMs - tracked.PublishedMs);
        };
    }

    private sealed record TrackedRecord(long PublishedMs, int Nodes)
    {
        public List<long> DelaysMs { get; } = [];
    }

    /// <summary>Number of deliveries made and expected.</summary>
    public (long Reached, long All) Reach =>
        (_tracked.Values.Sum(f => f.DelaysMs.Count), _tracked.Values.Sum(f => (long)f.Nodes));

    /// <summary>Publishes a node record and tracks it.</summary>
    public void Publish(OverlayNode from)
    {
        var record = _world.CreateNodeRecord(from.Number);
        _tracked.Add(record.Id, new TrackedRecord(_world.NowMs, _world.Nodes.Count(n => n.Up) - 1));
        from.Publish(record);
    }

    public void Clear() => _tracked.Clear();

    /// <summary>Returns the deliveries made within the given time, per million expected.</summary>
    public long GetReachWithin(long ms) =>
        _tracked.Values.Sum(f => f.DelaysMs.Count(d => d <= ms)) * 1_000_000L / Math.Max(1, Reach.All);

    /// <summary>
    /// Returns a quantile (per thousand) of the delivery delay in ms; -1 if there were no deliveries.
    /// </summary>
    public long GetDelayQuantileMs(int perThousand)
    {
        var sorted = _tracked.Values.SelectMany(f => f.DelaysMs).Order().ToList();
        if (sorted.Count == 0) return -1;
        return sorted[(int)Math.Min(sorted.Count - 1, (long)sorted.Count * perThousand / 1000)];
    }
}
