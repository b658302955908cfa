using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Marks the nodes whose absence is part of a correlated failure, using <see cref="CorrelatedFailures"/>.
/// </summary>
internal sealed class ChurnBlows(ChurnWorld world)
{
    // Recently silent nodes, ordered by when they went offline. The arrays are scratch space.
    private readonly SortedSet<(long OffMs, int Node)> _silent = [];
    private long[] _sinceMs = [];
    private bool[] _struck = [];

    /// <summary>Updates the marks after a node's presence has changed.</summary>
    public void Look(ChurnNode changed)
    {
        if (changed.Standing is Presence.Online or Presence.Recent) _silent.Add((changed.OffSinceMs, changed.Number));
        else
        {
            _silent.Remove((changed.OffSinceMs, changed.Number));
            MarkStruck(changed, false);
        }
        if (_sinceMs.Length < _silent.Count)
            (_sinceMs, _struck) = (new long[2 * _silent.Count], new bool[2 * _silent.Count]);
        var count = 0;
        foreach (var (offMs, _) in _silent) _sinceMs[count++] = offMs;
        _struck.AsSpan(0, count).Clear();
        CorrelatedFailures.Mark(_sinceMs.AsSpan(0, count), world.Present.Count, world.Timings.OnlineMs, _struck);
        count = 0;
        foreach (var (_, number) in _silent)
            MarkStruck(world.Nodes[number], _struck[count++] && world.Nodes[number].Standing == Presence.Recent);
    }

    private void MarkStruck(ChurnNode node, bool isStruck)
    {
        if (node.IsStruck == isStruck) return;
        node.IsStruck = isStruck;
        foreach (var number in node.Held)
        {
            world.Slices[number].Struck += isStruck ? 1 : -1;
            world.Policy.SliceChanged(number);
        }
    }
}
