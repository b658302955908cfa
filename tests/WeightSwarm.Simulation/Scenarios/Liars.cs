using System.Globalization;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// 30% of the nodes lie. Half of them immediately advertise every catalogued slice and hold nothing. The others hold
/// their slices for some days, then delete them but keep advertising them. Every false replica must be detected, 99%
/// within 48 hours, and the replica target must be met in the end.
/// </summary>
internal sealed class Liars(string name, int days) : RealScenario
{
    private const long DetectionDeadlineMs = 48 * Hour;

    public override string Name => name;
    public override string Description => string.Create(CultureInfo.InvariantCulture,
        $"30 % lie: half advertise slices they never held, half delete theirs after {days} days; audits detect both");
    public override int DefaultNodes => 40;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var liars = world.Random.Pick(world.Nodes.Length, world.Nodes.Length * 3 / 10).Select(n => world.Nodes[n])
            .ToList();
        var (claimers, droppers) = (liars[..(liars.Count / 2)], liars[(liars.Count / 2)..]);
        var tracker = new LieTracker(world);
        SetQuota(world, 100L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++) AddModel(world, model, liars, claimers, tracker);
        figures["s to target copies"] = WaitForCopies(world, Copies, 2 * Day) / Second;
        world.RunFor(days * Day);
        var (leaves, startMs) = (world.Audits.LeavesProven, world.NowMs);
        world.RunFor(Day);
        figures["bytes of audits per copy and day"] = (world.Audits.LeavesProven - leaves) * 17_200 /
            Math.Max(1, world.Nodes.Sum(n => n.Disk.Intact.Count));
        foreach (var node in droppers) Drop(node, tracker);
        figures["false copies"] = tracker.Count;
        figures["h to target copies again"] = WaitForCopies(world, Copies, 6 * Day) / Hour;
        world.RunFor(Math.Max(0, DetectionDeadlineMs - (world.NowMs - startMs) + Day));
        tracker.Report(figures);
        if (figures["min to find, p99"] > DetectionDeadlineMs / Minute)
            throw new ScenarioFailedException(
                $"1 % of false copies take longer than {DetectionDeadlineMs / Hour} h to detect");
        if (world.Audits.Outcomes.GetValueOrDefault(StorageChallengeOutcome.NotHeld) > 0)
            throw new ScenarioFailedException("an honest holder denies holding a slice it advertises");
        AssertNoHonestNodeFailed(world, liars);
    }

    private static void AddModel(
        SimWorld world, int number, List<SimNode> liars, List<SimNode> claimers, LieTracker tracker)
    {
        int at;
        do at = (int)world.Random.NextBelow(world.Nodes.Length);
        while (liars.Contains(world.Nodes[at]));
        var entry = world.AddModel(at, number, Slices, 128 * MiB);
        foreach (var node in claimers)
        {
            for (var slice = 0; slice < entry.Slices; slice++) tracker.Add(node, entry.ModelId, slice);
            node.Handle(
                new CoreInput.HeldSlicesReported(entry.ModelId, SliceSet.All(entry.Slices), false), EventKind.Verified);
        }
    }

    private static void Drop(SimNode node, LieTracker tracker)
    {
        foreach (var (model, slice) in node.Disk.Intact.Keys.ToList())
        {
            node.Disk.Intact.Remove((model, slice));
            tracker.Add(node, model, slice);
        }
    }

    private static void AssertNoHonestNodeFailed(SimWorld world, List<SimNode> liars)
    {
        foreach (var node in world.Live)
            foreach (var copy in node.Core.Audits.Failed.Keys)
                if (!liars.Contains(world.GetNode(copy.Holder)))
                    throw new ScenarioFailedException(
                        $"n{node.Number} reports a failed audit of honest node n{world.GetNode(copy.Holder).Number}");
    }

    /// <summary>Tracks when each lie started and when an auditor first detected it.</summary>
    private sealed class LieTracker
    {
        private readonly SimWorld _world;
        private readonly SortedDictionary<ReplicaKey, (long StartedMs, long? FoundMs)> _lies = [];

        public LieTracker(SimWorld world)
        {
            _world = world;
            world.Audits.Ended = OnChallengeEnded;
        }

        public int Count => _lies.Count;

        public void Add(SimNode node, Hash256 model, int slice)
        {
            node.Faults.AddUndetected(model, slice);
            _lies[new ReplicaKey(node.Id, model, slice)] = (_world.NowMs, null);
        }

        public void Report(SortedDictionary<string, long> figures)
        {
            var minutes = _lies.Values.Select(l => ((l.FoundMs ?? _world.NowMs) - l.StartedMs) / Minute).Order()
                .ToList();
            figures["min to find, p50"] = minutes[minutes.Count / 2];
            figures["min to find, p99"] = minutes[(minutes.Count - 1) * 99 / 100];
            figures["min to find, most"] = minutes[^1];
            figures["not found"] = _lies.Values.Count(l => l.FoundMs is null);
        }

        private void OnChallengeEnded(SimNode challenger, ReplicaKey copy, StorageChallengeOutcome outcome)
        {
            if (outcome != StorageChallengeOutcome.Failed || !_lies.TryGetValue(copy, out var lie)
                || lie.FoundMs is not null)
                return;
            _lies[copy] = lie with { FoundMs = _world.NowMs };
        }
    }
}
