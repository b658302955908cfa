using WeightSwarm.Core.Common.Values;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Simulation.Scenarios.Friends.Machine;

namespace WeightSwarm.Simulation.Scenarios.Friends;

/// <summary>
/// F1: if a slice lacks a copy, a holder can send it, and a machine in another home has space and a path to that
/// holder, then data flows within an hour: for that slice, or for other work of that machine.
/// </summary>
internal sealed class CopyingOracle
{
    private const long DelayMs = Hour;

    private readonly SimWorld _world;
    private readonly Machine[] _machines;
    private readonly long[] _receivedMs;
    private readonly Dictionary<(Hash256 Model, int Slice), long> _copiedMs = [];
    private readonly Dictionary<(Hash256 Model, int Slice, int Taker), long> _possibleSinceMs = [];
    private long _longestMs;

    public CopyingOracle(SimWorld world, Machine[] machines)
    {
        (_world, _machines, _receivedMs) = (world, machines, new long[machines.Length]);
        world.Transferred += (node, model, slice, _) =>
            _receivedMs[node.Number] = _copiedMs[(model, slice)] = world.NowMs;
    }

    public void Check()
    {
        foreach (var key in _world.GetSlices())
        {
            var lacksCopy = LacksCopy(key);
            foreach (var taker in _machines)
            {
                var pair = (key.Model, key.Slice, taker.Node.Number);
                if (!lacksCopy || !CanTake(taker, key))
                {
                    _possibleSinceMs.Remove(pair);
                    continue;
                }
                _possibleSinceMs.TryAdd(pair, _world.NowMs);
                var activeMs = Math.Max(_copiedMs.GetValueOrDefault(key), _receivedMs[taker.Node.Number]);
                var waitedMs = _world.NowMs - Math.Max(_possibleSinceMs[pair], activeMs);
                _longestMs = Math.Max(_longestMs, waitedMs);
                if (waitedMs > DelayMs) throw new ScenarioFailedException(Describe(taker, key));
            }
        }
    }

    public void Report(SortedDictionary<string, long> figures) => figures["min to start copying"] = _longestMs / Minute;

    /// <summary>
    /// Whether the slice is below its target, or has one copy apart from holders that are away for longer than usual.
    /// Nodes that were themselves off when a holder left count its absence from their own return.
    /// </summary>
    private bool LacksCopy((Hash256 Model, int Slice) key) =>
        _machines.CountHomes(key, Counts) < _world.GetTarget(key.Model) || IsExposed(key);

    private bool IsExposed((Hash256 Model, int Slice) key) =>
        _machines.CountHomes(key, m => GetWitnessedMs(m) <= m.MaxUsualMs) < Math.Min(2, _world.GetTarget(key.Model));

    private bool Counts(Machine holder) =>
        holder.AwayMs <= Truth.GraceMs + Day && GetWitnessedMs(holder) <= Truth.GraceMs;

    /// <summary>Returns the shortest absence that a running machine can have observed.</summary>
    private long GetWitnessedMs(Machine holder) => holder.Node.Awake ? 0
        : _machines.Where(m => m.Node.Awake).Select(m => _machines.GetKnownAbsenceMs(m, holder))
            .DefaultIfEmpty().Min();

    private bool CanTake(Machine taker, (Hash256 Model, int Slice) key) =>
        taker.Node is { Awake: true, IsPaused: false }
        && !_machines.Any(m => m.Home == taker.Home && m.Had(key) && Counts(m))
        && _machines.Any(holder => holder.Node is { Awake: true, IsPaused: false } && holder.Had(key)
            && _world.Net.CanConnect(taker.Node.Number, holder.Node.Number) && HaveMet(taker, holder));

    /// <summary>A late joiner whose invite lists only dead members never finds the network.</summary>
    private static bool HaveMet(Machine one, Machine other) =>
        one.Node.Core.Charter is not null && other.Node.Core.Charter is not null;

    private string Describe(Machine taker, (Hash256 Model, int Slice) key) =>
        $"F1 at {_world.NowMs / 1000} s: {taker} has not started on slice {key.Slice} of " +
        $"{_world.GetEntry(key.Model).Model}, whose target is {_world.GetTarget(key.Model)}. Holders: " +
        $"{string.Join(", ", _machines.Where(m => m.Had(key)))}. Its plan: {taker.Node.DescribePlan()}";
}
