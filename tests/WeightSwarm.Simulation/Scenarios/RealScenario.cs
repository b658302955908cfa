using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>Base for scenarios with real timings: sets up models with five replicas and runs final checks.</summary>
internal abstract class RealScenario : Scenario
{
    protected const int Copies = 5, Models = 8, Slices = 4;

    protected override ReplicationPolicy Policy => new(Copies, TimingProfile.Real, FailureDomainRule.Node, 128 * MiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace)
    {
        FetchStepMs = 10 * Second,
        FetchTimeoutMs = 5 * Minute,
        DownBytesPerSecond = 25_000_000,
        UpBytesPerSecond = 10_000_000,
    };

    /// <summary>Starts all nodes, adds models and waits until every slice reaches its replica target.</summary>
    protected static void Fill(SimWorld world, SortedDictionary<string, long> figures)
    {
        SetQuota(world, 100L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        for (var model = 0; model < Models; model++)
            world.AddModel((int)world.Random.NextBelow(world.Nodes.Length), model, Slices, 128 * MiB);
        figures["s to target copies"] = WaitForCopies(world, Copies, Day / 2) / Second;
        // Let the initial claims expire.
        world.RunFor(Day + Hour);
    }

    /// <summary>
    /// Checks that, after the faults stop, views converge and every slice reaches its replica target.
    /// </summary>
    protected static void AssertConverges(SimWorld world, SortedDictionary<string, long> figures, long viewsWithinMs)
    {
        figures["ms to equal views"] = WaitForEqualViews(world, viewsWithinMs);
        figures["s to target copies again"] = WaitForCopies(world, Copies, 4 * Day) / Second;
        figures["s until all see all"] = world.RunUntil("all nodes see each other", 15 * Minute, 10 * Second,
            () => !world.HasFalseAbsence(), () => world.FindFalseAbsence() ?? "") / Second;
        foreach (var node in world.Live) AssertNoExpiredLeases(node);
        AssertHoldingsMatchDisks(world);
    }

    /// <summary>Checks that no running node is considered absent for longer than it needs to refute that.</summary>
    protected static void AssertNoLastingFalseAbsence(SimWorld world, long forMs, long everyMs)
    {
        var lastGoodMs = world.NowMs;
        for (var until = world.NowMs + forMs; world.NowMs < until;)
        {
            world.RunFor(everyMs);
            if (world.FindFalseAbsence() is not { } description) lastGoodMs = world.NowMs;
            else if (world.NowMs - lastGoodMs > 10 * Minute) throw new ScenarioFailedException(description);
        }
    }

    /// <summary>Checks, once the network is quiet, that every advertised slice is on its author's disk.</summary>
    private static void AssertHoldingsMatchDisks(SimWorld world)
    {
        foreach (var record in world.Live.First().Core.Records.Where(r => r.Kind == RecordKind.Holding))
        {
            var model = RecordBodyCodec.GetModel(record);
            foreach (var slice in SliceSet.FromBitmap(RecordBodyCodec.ReadHolding(record).Verified.Span, 1 << 16)
                .Slices)
                if (!world.GetNode(record.Author).Disk.Has(model, slice))
                    throw new ScenarioFailedException(
                        $"I3: {TraceFormatter.Format(world, record)}, but slice {slice} is not on disk");
        }
    }

    /// <summary>Checks that no claim or release intent outlives its lease (failure label L4).</summary>
    private static void AssertNoExpiredLeases(SimNode node)
    {
        foreach (var record in node.Core.Records)
            if (record.Kind is RecordKind.Claim or RecordKind.ReleaseIntent &&
                record.IssuedMs + record.TtlMs + node.Core.Charter!.Policy.Timings.ClockSkewMs < node.Now.UnixMs)
                throw new ScenarioFailedException($"L4: n{node.Number} keeps an expired {record.Kind}");
    }

    /// <summary>Counts the replicas of each slice on the selected nodes' disks.</summary>
    protected static SortedDictionary<(Core.Common.Values.Hash256, int), int> CountCopiesOn(
        SimWorld world, Func<int, bool> filter)
    {
        var copies = new SortedDictionary<(Core.Common.Values.Hash256, int), int>();
        foreach (var entry in world.Entries)
            for (var slice = 0; slice < entry.Slices; slice++)
                copies.Add((entry.ModelId, slice), world.Oracle.GetHolders(entry.ModelId, slice).Count(filter));
        return copies;
    }

    protected static void AssertNothingReleased(SimWorld world)
    {
        if (world.Releases.Released is not (0, 0))
            throw new ScenarioFailedException($"{world.Releases.Released} slices were released needlessly");
    }
}
