using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Measures repair time: from when a slice that had met its target falls below it on running nodes, to each replica
/// fetched and verified until it meets it again. A holder's return does not count as a repair.
/// </summary>
internal sealed class Repairs(SimWorld world)
{
    private readonly Dictionary<(Hash256 Model, int Slice), long?> _deficits = [];
    private readonly List<long> _durationsMs = [];

    /// <summary>Number of replicas fetched for under-replicated slices.</summary>
    public int Count => _durationsMs.Count;

    /// <summary>Returns the given percentile of repair time.</summary>
    public long GetPercentileMs(int percent)
    {
        var sorted = _durationsMs.Order().ToList();
        return sorted[Math.Min(sorted.Count - 1, sorted.Count * percent / 100)];
    }

    /// <summary>Call just before a fetched replica is counted.</summary>
    public void OnFetched(Hash256 model, int slice)
    {
        if (_deficits.GetValueOrDefault((model, slice)) is { } sinceMs) _durationsMs.Add(world.NowMs - sinceMs);
    }

    /// <summary>Updates the deficits after a node started or stopped.</summary>
    public void Update(SimNode node)
    {
        foreach (var (model, slice) in node.Disk.Intact.Keys) Update(model, slice);
    }

    /// <summary>Updates a slice's deficit after a replica was added or removed.</summary>
    public void Update(Hash256 model, int slice)
    {
        if (!world.IsCatalogued(model)) return;
        var meetsTarget = world.Oracle.CountCopies(model, slice) >= world.GetTarget(model);
        if (meetsTarget) _deficits[(model, slice)] = null;
        // A slice that never met its target is being placed, not repaired.
        else if (_deficits.TryGetValue((model, slice), out var sinceMs))
            _deficits[(model, slice)] = sinceMs ?? world.NowMs;
    }
}
