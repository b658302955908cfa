using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Simulation.Scenarios.Friends;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Simulation.Scenarios.Friends.Machine;

namespace WeightSwarm.Simulation.Scenarios.Launch;

/// <summary>
/// Compares the verdicts of the founder, and of a few other honest nodes in each sample, with what can be fetched.
/// <list type="bullet">
/// <item>A1: a model is safe only if its target of copies could be fetched within the grace period.</item>
/// <item>A2: the copy of a node that has never answered does not count.</item>
/// <item>A3: no model is called lost, since the founder keeps them all.</item>
/// <item>A4: no model lacks its target of fetchable copies for much longer than the grace period.</item>
/// <item>A5: most verdicts are safe, so the rules above are not met by doubting everything.</item>
/// </list>
/// </summary>
internal sealed class SafetyOracle(SimWorld world, List<SimNode> cheats, SplitMix64 random)
{
    private const int OtherObservers = 2, MinSafePercent = 75;

    // The second copy of a model may lapse while the first is waited for, and repairs take their turns.
    private const long RepairMs = Truth.GraceMs + Day;

    private readonly long[] _servedMs = new long[world.Nodes.Length];
    private readonly Dictionary<Hash256, long> _lackingSinceMs = [];
    private long _checkedMs, _longestFalseSafeMs, _longestShortageMs, _safeVerdicts, _verdicts;

    public void Check()
    {
        // A node that has just stopped may have served until now.
        foreach (var node in world.Nodes)
            if (node.Serves)
                _servedMs[node.Number] = 2 * world.NowMs - _checkedMs;
        _checkedMs = world.NowMs;

        var honest = world.Live.Except(cheats).ToList();
        Check(honest[0]);
        for (var draw = 0; draw < OtherObservers; draw++) Check(honest[(int)random.NextBelow(honest.Count)]);
        foreach (var entry in world.Entries) CheckRepair(entry);
    }

    public void Report(SortedDictionary<string, long> figures)
    {
        figures["h safe without fetchable copies"] = _longestFalseSafeMs / Hour;
        figures["h to replace a copy"] = _longestShortageMs / Hour;
        var safePercent = 100 * _safeVerdicts / _verdicts;
        figures["% of verdicts safe"] = safePercent;
        if (safePercent < MinSafePercent)
            throw new ScenarioFailedException($"A5: {safePercent} % of verdicts are safe");
    }

    private void Check(SimNode observer)
    {
        if (observer.Core.View is not { } view) return;
        var now = observer.Now;
        // An entry can arrive before its first holding.
        var hasCaughtUp = observer.Core.GetReachability(now)!.AwakeMs > Minute
            && view.Models.All(model => now.UnixMs - model.AddedMs > Minute);
        // As if every node could be reached, which gives the most verdicts of safe.
        foreach (var (model, health) in view.Models.Zip(ModelHealthReport.FromView(view, now).Models))
        {
            _verdicts++;
            if (health.Risk == ModelLossRisk.Lost && hasCaughtUp) Fail("A3", observer, model.Entry, "is lost");
            var counter = new SliceReplicaCounter(view, now);
            var counted = counter.Explain(model, slice: 0).Copies.Where(copy => copy.Counted);
            if (counted.Select(copy => world.GetNode(copy.Node)).FirstOrDefault(cheats.Contains) is { } cheat)
                Fail("A2", observer, model.Entry, $"has a copy on n{cheat.Number}, which has never answered");
            if (health.Risk != ModelLossRisk.Safe) continue;

            _safeVerdicts++;
            var shortMs = GetShortageMs(model.Entry);
            _longestFalseSafeMs = Math.Max(_longestFalseSafeMs, shortMs);
            if (shortMs == long.MaxValue) Fail("A1", observer, model.Entry, "is safe, but too few nodes store it");
            if (shortMs > Truth.GraceMs + Truth.DetectionMs)
                Fail("A1", observer, model.Entry, $"is safe, but has lacked fetchable copies for {shortMs / Hour} h");
        }
    }

    private void CheckRepair(CatalogueEntry entry)
    {
        // The target cannot be met before enough volunteers have joined.
        if (world.Live.Except(cheats).Count() < 2 * world.Policy.Copies || GetShortageMs(entry) == 0)
        {
            _lackingSinceMs.Remove(entry.ModelId);
            return;
        }

        _lackingSinceMs.TryAdd(entry.ModelId, world.NowMs);
        var shortMs = Math.Min(GetShortageMs(entry), world.NowMs - _lackingSinceMs[entry.ModelId]);
        _longestShortageMs = Math.Max(_longestShortageMs, shortMs);
        if (shortMs > RepairMs) Fail("A4", world.Nodes[0], entry, $"has lacked copies for {shortMs / Hour} h");
    }

    /// <summary>Returns for how long the target's last copy of some slice has been impossible to fetch.</summary>
    private long GetShortageMs(CatalogueEntry entry) => Enumerable.Range(0, entry.Slices).Max(slice =>
        world.Oracle.GetHolders(entry.ModelId, slice).Select(holder => Math.Max(0, world.NowMs - _servedMs[holder]))
            .Order().Skip(world.GetTarget(entry.ModelId) - 1).DefaultIfEmpty(long.MaxValue).First());

    private void Fail(string rule, SimNode observer, CatalogueEntry entry, string fault) =>
        throw new ScenarioFailedException(
            $"{rule} at {world.NowMs / 1000} s: for n{observer.Number}, {entry.Model} {fault}. Holders: " +
            string.Join(", ", world.Oracle.GetHolders(entry.ModelId, 0).Select(holder =>
                $"n{holder} ({Math.Max(0, world.NowMs - _servedMs[holder]) / Hour} h since it served)")));
}
