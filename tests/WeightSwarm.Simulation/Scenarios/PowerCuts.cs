using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Nodes lose power while they download, verify and publish. Unflushed writes are lost or torn. One disk in ten lies
/// about flushing, so slices and database writes flushed minutes earlier may be lost too. The oracle checks that no
/// holding advertises a suspect slice before it is re-verified.
/// </summary>
internal sealed class PowerCuts : RealScenario
{
    private const int Cuts = 60, CutsPerModel = 3;

    public override string Name => "power-cut";
    public override string Description => "60 power cuts during downloads; torn writes, and 10 % of the disks lie";
    public override int DefaultNodes => 20;

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace) =>
        CreateSlowFlushWorld(seed, nodes, Policy, trace);

    /// <summary>
    /// Creates a world like those of the other real-time scenarios, but flushing a slice takes seconds.
    /// </summary>
    internal static SimWorld CreateSlowFlushWorld(ulong seed, int nodes, ReplicationPolicy policy, TextWriter? trace) =>
        new(seed, nodes, policy, trace)
        {
            FetchStepMs = 10 * Second,
            FetchTimeoutMs = 5 * Minute,
            DownBytesPerSecond = 25_000_000,
            UpBytesPerSecond = 10_000_000,
            FlushMs = 4 * Second,
        };

    public override void Run(SimWorld world, SortedDictionary<string, long> figures)
    {
        var liars = MakeDisksLie(world);
        SetQuota(world, 100L << 30);
        StartAll(world);
        world.RunFor(10 * Minute);
        var (suspect, vanished) = (0L, 0L);
        for (var cut = 0; cut < Cuts; cut++)
        {
            if (cut % CutsPerModel == 0) world.AddModel(world.PickLiveNode(), cut, Slices, 128 * MiB);
            var node = PickVictim(world, liars);
            world.CutPower(node.Number);
            vanished += node.Disk.Vanished.Count;
            world.RunFor(Minute + world.Random.NextBelow(10 * Minute));
            world.Start(node.Number, world.PickLiveNode());
            suspect += node.Disk.Suspect.Count;
            AssertNothingLost(world);
        }
        figures["slices in doubt"] = suspect;
        figures["slices that a disk had lied about"] = vanished;
        world.RunFor(10 * Minute);
        AssertConverges(world, figures, 10 * Minute);
        AssertNothingReleased(world);
        foreach (var node in world.Nodes)
            if (node.Disk.Suspect.Count + node.Disk.Vanished.Count > 0)
                throw new ScenarioFailedException($"n{node.Number} still has suspect slices");
    }

    /// <summary>
    /// Waits some minutes and picks a random node, or stops early at a lying disk that has data to lose.
    /// </summary>
    private static SimNode PickVictim(SimWorld world, List<SimNode> liars)
    {
        for (var untilMs = world.NowMs + world.Random.NextBelow(8 * Minute); world.NowMs < untilMs;)
        {
            world.RunFor(20 * Second);
            if (liars.Find(n => n.Disk.HasUnflushedSlices) is { } liar && world.Random.NextBelow(4) == 0) return liar;
        }
        return world.Nodes[world.Random.NextBelow(world.Nodes.Length)];
    }

    /// <summary>Gives one node in ten, and at least two, a disk that lies about flushing.</summary>
    internal static List<SimNode> MakeDisksLie(SimWorld world)
    {
        var liars = world.Random.Pick(world.Nodes.Length, Math.Max(2, world.Nodes.Length / 10))
            .Select(n => world.Nodes[n]).ToList();
        foreach (var node in liars) node.Disk.StartLying();
        return liars;
    }

    internal static void AssertNothingLost(SimWorld world)
    {
        var lost = world.CountLostSlices(_ => true);
        if (lost > 0) throw new ScenarioFailedException($"I1: {lost} slices have no intact copy left");
    }
}
