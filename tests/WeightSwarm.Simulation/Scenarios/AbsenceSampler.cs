using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>Samples the nodes' views to measure failure detection time and count false absences.</summary>
internal sealed class AbsenceSampler(SimWorld world, IReadOnlySet<int> starved)
{
    /// <summary>Time allowed for the news of a node's return to spread.</summary>
    private const long ReturnGraceMs = 10 * 60_000;

    private readonly List<long> _detectedMs = [];
    private readonly HashSet<int> _unaware = [];
    private readonly HashSet<int> _falselyAbsent = [];
    private readonly long[] _backMs = new long[world.Nodes.Length];
    private readonly long _sinceMs = world.NowMs;
    private (int Node, long AtMs)? _gone;
    private long _deaths, _undetected, _falseHealthy, _falseStarved;

    public void OnStopped(int node)
    {
        _deaths++;
        _gone = (node, world.NowMs);
        _unaware.Clear();
        _unaware.UnionWith(world.Live.Where(n => !starved.Contains(n.Number)).Select(n => n.Number));
        _falselyAbsent.Remove(node);
    }

    public void OnRestarted(int node)
    {
        _undetected += _unaware.Count;
        _unaware.Clear();
        _gone = null;
        _backMs[node] = world.NowMs;
    }

    public void Sample()
    {
        if (_gone is { } gone)
            foreach (var node in _unaware.Where(n => world.Nodes[n].ConsidersAbsent(world.Nodes[gone.Node].Id))
                .ToList())
            {
                _unaware.Remove(node);
                _detectedMs.Add(world.NowMs - gone.AtMs);
            }
        foreach (var node in world.Live.Where(n => world.NowMs - _backMs[n.Number] > ReturnGraceMs)) Sample(node);
    }

    /// <summary>Counts each false absence once, however many nodes believe it and for however long.</summary>
    private void Sample(SimNode node)
    {
        var seemsAbsent = world.Live.Any(other => other.Number != node.Number && !starved.Contains(other.Number) &&
            other.ConsidersAbsent(node.Id));
        if (!seemsAbsent) _falselyAbsent.Remove(node.Number);
        else if (!_falselyAbsent.Add(node.Number)) return;
        else if (starved.Contains(node.Number)) _falseStarved++;
        else _falseHealthy++;
    }

    public void Report(SortedDictionary<string, long> figures)
    {
        var sorted = _detectedMs.Order().ToList();
        figures["deaths"] = _deaths;
        figures["detected p50 s"] = sorted[sorted.Count / 2] / 1000;
        figures["detected p99 s"] = sorted[sorted.Count * 99 / 100] / 1000;
        figures["detected max s"] = sorted[^1] / 1000;
        figures["not detected in 20 min"] = _undetected;
        figures["node-days"] = (world.NowMs - _sinceMs) * world.Nodes.Length / 86_400_000;
        figures["false absences of well nodes"] = _falseHealthy;
        figures["false absences of starved nodes"] = _falseStarved;
    }
}
