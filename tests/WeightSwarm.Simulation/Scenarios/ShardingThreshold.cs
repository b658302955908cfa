using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// A network grows above the sharding threshold and shrinks below it again. The nodes that join and leave donate no
/// space, so only records move: no replica may be lost or fetched needlessly.
/// </summary>
internal sealed class ShardingThreshold : Scenario
{
    private const int Models = 24, Slices = 4, Copies = 3, PermanentNodes = 16, Above = 24, Below = 20;

    public override string Name => "buckets-cross";
    public override string Description =>
        $"a network grows above {Above} nodes and shrinks below {Below}, twice; 8 buckets";
    public override int DefaultNodes => 32;
    protected override ReplicationPolicy Policy => new(Copies, TimingProfile.Drill, FailureDomainRule.Node, 64 * MiB);

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) => new(seed, nodes, Policy, trace)
    {
        Buckets = new BucketRules(Above, Below, 3),
    };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        foreach (var node in world.Nodes.Take(PermanentNodes)) node.Disk.QuotaBytes = 64L << 30;
        StartFirst(world, PermanentNodes, Second / 10);
        world.RunFor(10 * Second);
        for (var model = 0; model < Models; model++)
            world.AddModel((int)world.Random.NextBelow(PermanentNodes), model, Slices, 64 * MiB);
        figures["ms to target copies"] = WaitForCopies(world, Copies, 5 * Minute);
        world.RunFor(Minute);
        var fetches = world.Metrics.FetchesStarted;
        for (var round = 0; round < 2; round++)
        {
            Grow(world, figures);
            Shrink(world, figures);
        }
        figures["fetches by crossing"] = world.Metrics.FetchesStarted - fetches;
        if (world.Metrics.FetchesStarted > fetches)
            throw new ScenarioFailedException($"{world.Metrics.FetchesStarted - fetches} needless fetches");
        if (world.GetMinCopies() < Copies) throw new ScenarioFailedException($"copies: {world.DescribeCopies()}");
    }

    private static void Grow(SimWorld world, SortedDictionary<string, long> figures)
    {
        for (var node = PermanentNodes; node < world.Nodes.Length; node++)
        {
            world.RunFor(Second / 5);
            world.Start(node, world.PickLiveNode());
        }
        figures["ms to part"] = world.RunUntil("all nodes are sharded", Minute, world.TickMs,
            () => world.Live.All(n => n.Core.Buckets is not null));
        WaitForBucketRecords(world);
        world.RunFor(2 * Minute);
        WaitForBucketRecords(world);
    }

    private static void Shrink(SimWorld world, SortedDictionary<string, long> figures)
    {
        for (var node = PermanentNodes; node < world.Nodes.Length; node++) world.Stop(node, hostToo: true);
        figures["ms to join"] = world.RunUntil("no node is sharded", 2 * Minute, world.TickMs,
            () => world.Live.All(n => n.Core.Buckets is null));
        WaitForBucketRecords(world);
        world.RunFor(2 * Minute);
        WaitForEqualViews(world, Minute);
    }

    private static void WaitForBucketRecords(SimWorld world) => world.RunUntil(
        "every node has its records", 2 * Minute, world.TickMs, () => world.FindRecordMismatch(5 * Second) is null,
        () => world.FindRecordMismatch(5 * Second) ?? "");
}
