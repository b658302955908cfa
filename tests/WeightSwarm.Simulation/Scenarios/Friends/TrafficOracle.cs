using WeightSwarm.Core.Common.Values;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios.Friends;

/// <summary>
/// F4: repair traffic is at most 1.3 times the bytes destroyed. A copy is destroyed when its machine dies, or stays
/// away for longer than the grace period, which nobody can tell from a death. Whatever is transferred for a slice
/// beyond its first copies is a repair, including cancelled fetches. The exception is up to two precautionary copies
/// per slice, which the rules demand although nothing is destroyed: while a holder is on probation, or away for longer
/// than ever. They also demand that a node takes over from one that makes no progress, and both then receive data until
/// one cancels. That may cost half a slice for the models passed to <see cref="ExpectTakeover"/>.
/// </summary>
internal sealed class TrafficOracle
{
    private readonly SimWorld _world;
    private readonly Machine[] _machines;
    private readonly Dictionary<(Hash256 Model, int Slice), long> _transferred = [], _precautions = [];
    private readonly HashSet<(int Node, Hash256 Model, int Slice)> _precautionary = [];
    // The start of each machine's last absence that was counted as a loss.
    private readonly long[] _countedMs;
    private readonly HashSet<Hash256> _takenOver = [];
    private long _writtenOffBytes;

    public TrafficOracle(SimWorld world, Machine[] machines)
    {
        (_world, _machines, _countedMs) = (world, machines, new long[machines.Length]);
        world.FetchStarted += OnFetchStarted;
        world.Transferred += (node, model, slice, bytes) =>
        {
            var key = (model, slice);
            var total = _transferred[key] = _transferred.GetValueOrDefault(key) + bytes;
            if (total > GetFirstCopyBytes(key) && _precautionary.Contains((node.Number, model, slice)))
                _precautions[key] = Math.Min(2 * GetBytes(key), _precautions.GetValueOrDefault(key) + bytes);
        };
    }

    /// <summary>Marks a model whose only holder will stop sending in the middle of its first copy.</summary>
    public void ExpectTakeover(Hash256 model) => _takenOver.Add(model);

    public void Check()
    {
        foreach (var machine in _machines)
        {
            if (machine.IsDead || machine.AwayMs <= Truth.GraceMs) continue;
            if (_countedMs[machine.Node.Number] == machine.ChangedMs) continue;
            _countedMs[machine.Node.Number] = machine.ChangedMs;
            _writtenOffBytes += machine.Node.Disk.Intact.Keys.Sum(GetBytes);
        }
    }

    public void Report(SortedDictionary<string, long> figures)
    {
        var precautions = _precautions.Values.Sum();
        var takeovers = _transferred.Keys.Where(key => _takenOver.Contains(key.Model))
            .Sum(key => Math.Clamp(GetExtraBytes(key) - _precautions.GetValueOrDefault(key), 0, GetBytes(key) / 2));
        var repaired = Math.Max(0, _transferred.Keys.Sum(GetExtraBytes) - precautions - takeovers);
        var died = _machines.Sum(machine => machine.Destroyed.Sum(GetBytes));
        figures["MiB of repairs"] = repaired >> 20;
        figures["MiB of precautions"] = precautions >> 20;
        figures["MiB of takeovers"] = takeovers >> 20;
        figures["MiB on dead machines"] = died >> 20;
        figures["MiB away beyond the grace period"] = _writtenOffBytes >> 20;
        if (10 * repaired > 13 * (died + _writtenOffBytes))
            throw new ScenarioFailedException(
                $"F4: {repaired >> 20} MiB of repairs for {died >> 20} MiB on dead machines and " +
                $"{_writtenOffBytes >> 20} MiB away beyond the grace period");
    }

    private void OnFetchStarted(SimNode node, Hash256 model, int slice)
    {
        var holders = _machines.Where(machine => machine.Had((model, slice))).ToList();
        _world.Log.Trace(_world.NowMs, node.Number,
            $"copies {_world.GetEntry(model).Model} slice {slice} from {string.Join(", ", holders)}");
        if (holders.Exists(holder => holder is { IsDead: false, AwayMs: <= Truth.GraceMs }
            && (holder.AwayMs > holder.MinUsualMs || IsOnProbation(holder))))
            _precautionary.Add((node.Number, model, slice));
        else _precautionary.Remove((node.Number, model, slice));
    }

    private bool IsOnProbation(Machine machine) => machine.JoinedMs > _machines[0].JoinedMs + Machine.Day
        && _world.NowMs < machine.JoinedMs + Truth.ProbationMs;

    private long GetExtraBytes((Hash256 Model, int Slice) key) =>
        Math.Max(0, _transferred[key] - GetFirstCopyBytes(key));

    private long GetFirstCopyBytes((Hash256 Model, int Slice) key) =>
        (Math.Min(_world.GetTarget(key.Model), _machines.DistinctBy(m => m.Home).Count()) - 1) * GetBytes(key);

    private long GetBytes((Hash256 Model, int Slice) key) => _world.GetEntry(key.Model).GetSliceBytes(key.Slice);
}
