using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>Runs a few real cores on virtual time.</summary>
public sealed class OverlaySimulationTests
{
    private static readonly ReplicationPolicy _drill = new(3, TimingProfile.Drill, FailureDomainRule.Node, 64 << 20);

    private static SimWorld StartWorld(ulong seed, int nodes)
    {
        var world = new SimWorld(seed, nodes, _drill, null);
        world.Start(0);
        world.PublishCharter(0);
        for (var node = 1; node < nodes; node++) world.Start(node, 0);
        world.RunFor(10_000);
        return world;
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void Broadcast_AmongTwelveNodes_PrunesToATreeAndReachesAll(ulong seed)
    {
        using var world = StartWorld(seed, 12);
        Assert.True(CountFrames(world, V1.Frame.KindOneofCase.Prune) > 0, "nothing was pruned");
        var entry = world.AddModel(3, 1, 4, 1 << 20);
        world.RunFor(1_000);
        Assert.All(world.Live, n => Assert.Contains(n.Core.View!.Models, m => m.Entry.ModelId == entry.ModelId));
        Assert.All(world.Live, n => Assert.InRange(n.Core.Peers.Count(p => p.Active), 1, 12));
    }

    [Theory]
    [InlineData(4UL)]
    [InlineData(5UL)]
    public void Broadcast_WithSilentLinkFailures_GraftsAndReachesAll(ulong seed)
    {
        using var world = StartWorld(seed, 12);
        var before = CountFrames(world, V1.Frame.KindOneofCase.Graft);
        // From now on, half of one node's links silently drop all traffic; its other links still work.
        for (var other = 1; other < 7; other++)
        {
            world.Net.Topology.Block(11, other);
            world.Net.Topology.Block(other, 11);
        }
        var entry = world.AddModel(3, 1, 4, 1 << 20);
        world.RunUntil("the partly cut-off node learns of the model", 5_000, 100,
            () => world.Live.All(n => n.Core.View!.Models.Any(m => m.Entry.ModelId == entry.ModelId)));
        world.RunFor(5_000);
        Assert.True(CountFrames(world, V1.Frame.KindOneofCase.Graft) > before, "nothing was grafted");
        world.RunUntil("views equal", 20_000, 100, world.ViewsEqual, world.DescribeViewDifferences);
    }

    [Fact]
    public void Views_AfterRepeatedStreamFailures_Converge()
    {
        using var world = StartWorld(6, 10);
        for (var i = 0; i < 100; i++)
        {
            world.Net.BreakRandomStream();
            world.RunFor(200);
        }
        world.RunUntil("views equal", 20_000, 100, world.ViewsEqual, world.DescribeViewDifferences);
        Assert.All(world.Live, n => Assert.All(world.Live, o => Assert.False(n.ConsidersAbsent(o.Id))));
    }

    [Fact]
    public void StreamCount_WithManyNodes_StaysBounded()
    {
        using var world = StartWorld(7, 40);
        world.RunFor(60_000);
        Assert.All(world.Live, n => Assert.InRange(n.Core.Peers.Count(), 6, 36));
    }

    [Fact]
    public void DeadNode_IsOnlyNodeConsideredAbsent()
    {
        using var world = StartWorld(8, 20);
        world.Stop(13, hostToo: true);
        var dead = world.Nodes[13].Id;
        world.RunUntil(
            "all nodes consider the dead node absent", 8_000, 100, () => world.Live.All(n => n.ConsidersAbsent(dead)));
        // Its record expires with the lease, and its assignments move to other nodes.
        world.RunFor(60_000);
        Assert.All(world.Live, n => Assert.False(n.Core.Nodes.ContainsKey(dead)));
        Assert.All(world.Live, n => Assert.All(world.Live, o => Assert.False(n.ConsidersAbsent(o.Id))));
    }

    private static long CountFrames(SimWorld world, V1.Frame.KindOneofCase kind) =>
        world.Metrics.ByKind.Where(k => k.Kind == kind).Sum(k => k.Count);
}
