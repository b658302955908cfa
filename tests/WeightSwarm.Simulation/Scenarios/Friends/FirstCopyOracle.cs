using WeightSwarm.Core.Common.Values;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Simulation.Scenarios.Friends.Machine;

namespace WeightSwarm.Simulation.Scenarios.Friends;

/// <summary>
/// F5: a model that has never been copied starts to flow within three minutes if its holder can send it to a machine in
/// another home whose line is nearly idle. Call <see cref="Check"/> once a minute.
/// </summary>
internal sealed class FirstCopyOracle
{
    private const long DelayMs = 3 * Minute, BusyBytesPerMinute = 60 * 100_000;

    private readonly SimWorld _world;
    private readonly Machine[] _machines;
    private readonly long[] _receivedBytes, _hinderedMs;
    private readonly HashSet<Hash256> _started = [];
    private readonly Dictionary<(Hash256 Model, int Taker), long> _possibleSinceMs = [];
    private long _longestMs;

    public FirstCopyOracle(SimWorld world, Machine[] machines)
    {
        (_world, _machines) = (world, machines);
        (_receivedBytes, _hinderedMs) = (new long[machines.Length], new long[machines.Length]);
        world.Transferred += (node, model, _, bytes) =>
        {
            _receivedBytes[node.Number] += bytes;
            _started.Add(model);
        };
    }

    public void Check()
    {
        foreach (var machine in _machines)
            if (machine.Node is not { Awake: true, IsPaused: false, Core.Charter: not null })
                _hinderedMs[machine.Node.Number] = _world.NowMs;
        foreach (var entry in _world.Entries.Where(entry => !_started.Contains(entry.ModelId)))
            foreach (var taker in _machines)
            {
                var pair = (entry.ModelId, taker.Node.Number);
                if (!CanTake(taker, entry.ModelId))
                {
                    _possibleSinceMs.Remove(pair);
                    continue;
                }
                _possibleSinceMs.TryAdd(pair, _world.NowMs);
                _longestMs = Math.Max(_longestMs, _world.NowMs - _possibleSinceMs[pair]);
                if (_longestMs >= DelayMs)
                    throw new ScenarioFailedException(
                        $"F5 at {_world.NowMs / 1000} s: {taker} has not started on the only copy of {entry.Model}. " +
                        $"Its plan: {taker.Node.DescribePlan()}");
            }
        Array.Clear(_receivedBytes);
    }

    public void Report(SortedDictionary<string, long> figures) =>
        figures["min to start a first copy"] = _longestMs / Minute;

    private bool CanTake(Machine taker, Hash256 model) =>
        IsSettled(taker) && _receivedBytes[taker.Node.Number] < BusyBytesPerMinute
        && _machines.Any(holder => holder.Had((model, 0)) && holder.Home != taker.Home && IsSettled(holder)
            && _world.Net.CanConnect(taker.Node.Number, holder.Node.Number)
            && (taker.IsDialable || holder.IsDialable || _machines.Any(hub => hub.IsDialable && IsSettled(hub))));

    /// <summary>Whether the machine has been able to transfer for so long that the others have noticed.</summary>
    private bool IsSettled(Machine machine) =>
        _world.NowMs - Math.Max(_hinderedMs[machine.Node.Number], machine.ChangedMs) > Truth.DetectionMs;
}
