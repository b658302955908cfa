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
    private const long FoundWithin = 48 * Hour;

    public override string Name => name;
    public override string Story => string.Create(CultureInfo.InvariantCulture,
        $"30 % lie: half advertise slices they never held, half delete theirs after {days} days; audits detect both");
    public override int DefaultNodes => 40;

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var liars = world.Random.Pick(world.Nodes.Length, world.Nodes.Length * 3 / 10).Select(n => world.Nodes[n])
            .ToList();
        var (claimers, droppers) = (liars[..(liars.Count / 2)], liars[(liars.Count / 2)..]);
        var book = new Lies(world);
        SetQuota(world, 100L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++) Catalogue(world, model, liars, claimers, book);
        figures["s to target copies"] = CopiesReach(world, Copies, 2 * Day) / Second;
        world.RunFor(days * Day);
        var (leaves, startMs) = (world.Audits.LeavesShown, world.NowMs);
        world.RunFor(Day);
        figures["bytes of audits per copy and day"] = (world.Audits.LeavesShown - leaves) * 17_200 /
            Math.Max(1, world.Nodes.Sum(n => n.Disk.Intact.Count));
        foreach (var node in droppers) Drop(node, book);
        figures["false copies"] = book.Count;
        figures["h to target copies again"] = CopiesReach(world, Copies, 6 * Day) / Hour;
        world.RunFor(Math.Max(0, FoundWithin - (world.NowMs - startMs) + Day));
        book.Tell(figures);
        if (figures["min to find, p99"] > FoundWithin / Minute)
            throw new ScenarioFailedException($"1 % of false copies take longer than {FoundWithin / Hour} h to detect");
        if (world.Audits.Outcomes.GetValueOrDefault(ChallengeOutcome.NotHeld) > 0)
            throw new ScenarioFailedException("an honest holder denies holding a slice it advertises");
        HonestKeepTheirCredit(world, liars);
    }

    private static void Catalogue(
        SimWorld world, int number, List<SimNode> liars, List<SimNode> claimers, Lies book)
    {
        int at;
        do at = (int)world.Random.NextBelow(world.Nodes.Length);
        while (liars.Contains(world.Nodes[at]));
        var entry = world.AddModel(at, number, Slices, 128 * MiB);
        foreach (var node in claimers)
        {
            for (var slice = 0; slice < entry.Slices; slice++) book.Begin(node, entry.ModelId, slice);
            node.Handle(new CoreInput.SlicesHeld(entry.ModelId, SliceSet.All(entry.Slices), false), EventKind.Verified);
        }
    }

    private static void Drop(SimNode node, Lies book)
    {
        foreach (var (model, slice) in node.Disk.Intact.Keys.ToList())
        {
            node.Disk.Intact.Remove((model, slice));
            book.Begin(node, model, slice);
        }
    }

    private static void HonestKeepTheirCredit(SimWorld world, List<SimNode> liars)
    {
        foreach (var node in world.Live)
            foreach (var copy in node.Core.Audits.Failed.Keys)
                if (!liars.Contains(world.NodeOf(copy.Holder)))
                    throw new ScenarioFailedException(
                        $"n{node.Number} reports a failed audit of honest node n{world.NodeOf(copy.Holder).Number}");
    }

    /// <summary>Tracks when each lie started and when an auditor first detected it.</summary>
    private sealed class Lies
    {
        private readonly SimWorld _world;
        private readonly SortedDictionary<CopyKey, (long StartedMs, long? FoundMs)> _lies = [];

        public Lies(SimWorld world)
        {
            _world = world;
            world.Audits.Ended = Ended;
        }

        public int Count => _lies.Count;

        public void Begin(SimNode node, Hash256 model, int slice)
        {
            node.Faults.Hide(model, slice);
            _lies[new CopyKey(node.Id, model, slice)] = (_world.NowMs, null);
        }

        public void Tell(SortedDictionary<string, long> figures)
        {
            var minutes = _lies.Values.Select(l => ((l.FoundMs ?? _world.NowMs) - l.StartedMs) / Minute).Order()
                .ToList();
            figures["min to find, p50"] = minutes[minutes.Count / 2];
            figures["min to find, p99"] = minutes[(minutes.Count - 1) * 99 / 100];
            figures["min to find, most"] = minutes[^1];
            figures["not found"] = _lies.Values.Count(l => l.FoundMs is null);
        }

        private void Ended(SimNode asker, CopyKey copy, ChallengeOutcome outcome)
        {
            if (outcome != ChallengeOutcome.Failed || !_lies.TryGetValue(copy, out var lie) || lie.FoundMs is not null)
                return;
            _lies[copy] = lie with { FoundMs = _world.NowMs };
        }
    }
}
