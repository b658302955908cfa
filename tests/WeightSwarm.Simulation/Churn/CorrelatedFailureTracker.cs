using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Marks the nodes whose absence is part of a correlated failure, using <see cref="CorrelatedFailureDetector"/>.
/// </summary>
internal sealed class CorrelatedFailureTracker(ChurnWorld world)
{
    // Recently silent nodes, ordered by when they went offline. The arrays are scratch space.
    private readonly SortedSet<(long OffMs, int Node)> _silent = [];
    private long[] _sinceMs = [];
    private bool[] _correlated = [];

    /// <summary>Updates the marks after a node's presence has changed.</summary>
    public void OnPresenceChanged(ChurnNode changed)
    {
        if (changed.ObservedPresence is NodeOnlineStatus.Online or NodeOnlineStatus.Recent)
            _silent.Add((changed.OffSinceMs, changed.Number));
        else
        {
            _silent.Remove((changed.OffSinceMs, changed.Number));
            MarkCorrelated(changed, false);
        }
        if (_sinceMs.Length < _silent.Count)
            (_sinceMs, _correlated) = (new long[2 * _silent.Count], new bool[2 * _silent.Count]);
        var count = 0;
        foreach (var (offMs, _) in _silent) _sinceMs[count++] = offMs;
        _correlated.AsSpan(0, count).Clear();
        CorrelatedFailureDetector.Mark(
            _sinceMs.AsSpan(0, count), world.Present.Count, world.Timings.OnlineMs, _correlated);
        count = 0;
        foreach (var (_, number) in _silent)
            MarkCorrelated(
                world.Nodes[number],
                _correlated[count++] && world.Nodes[number].ObservedPresence == NodeOnlineStatus.Recent);
    }

    private void MarkCorrelated(ChurnNode node, bool isCorrelated)
    {
        if (node.IsInCorrelatedFailure == isCorrelated) return;
        node.IsInCorrelatedFailure = isCorrelated;
        foreach (var number in node.Held)
        {
            world.Slices[number].InCorrelatedFailure += isCorrelated ? 1 : -1;
            world.Policy.OnSliceChanged(number);
        }
    }
}
