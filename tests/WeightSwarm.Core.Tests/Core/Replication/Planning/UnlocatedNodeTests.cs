using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>
/// Nodes that no public address locates. In the data, each letter is a node: "?" is unlocated, and the others name its
/// subnet. Node 1 plans.
/// </summary>
public sealed class UnlocatedNodeTests
{
    [Theory]
    [InlineData("?", 1)]
    [InlineData("???", 1)]
    [InlineData("?a", 1)]
    [InlineData("?aa", 1)]
    [InlineData("?ab", 2)]
    [InlineData("a?b?", 2)]
    [InlineData("??abc", 3)]
    public void VerdictAndReleases_CountTheSame_WhoeverIsOffline(string holders, int counted)
    {
        var view = CreateSwarm('z', holders).SeenBy(1);
        var release = new PeerReplicaFinder(view, view.Self, Now).Read(view.Models[0].Entry.ModelId, 0)!;

        Assert.Equal(counted, ReleaseProcedure.CountAvailable(release));
        Assert.All(view.Nodes.Values, node =>
        {
            var away = view with { Nodes = view.Nodes.SetItem(node.Id, node with { AbsentSinceMs = NowMs - 1 }) };
            Assert.Equal(counted, ModelHealthReport.FromView(away, Now).Models[0].Counted);
        });
    }

    [Theory]
    [InlineData('?', "??", true)]
    [InlineData('?', "a?", true)]
    [InlineData('?', "???", false)]
    [InlineData('?', "ab?", false)]
    [InlineData('c', "???", true)]
    [InlineData('c', "ab?", true)]
    public void UnlocatedNodes_CopyUpToTheTarget_AndDisplaceNoLocatedCopy(char self, string holders, bool fetches) =>
        Assert.Equal(fetches, Fetches(CreateSwarm(self, holders)));

    [Fact]
    public void UnlocatedCopy_WithTheSameSiteLabel_DoesNotHoldBackALocatedOne()
    {
        var swarm = CreateSwarm('a', "?b").Node(1, subnet: "a", site: "home").Node(2, site: "home").Unlocated(2);

        Assert.True(Fetches(swarm));
        Assert.Equal(2, CountReplicas(swarm.Holds(1, 0).SeenBy(1), 0).Durable);
    }

    [Theory]
    [InlineData("ab", 1)]
    [InlineData("ab?", 0)]
    [InlineData("???", 0)]
    public void FullNode_MakesNoRoom_ForASliceThatLacksOnlyLocations(string holders, int releases)
    {
        // This node has a spare copy of a second model.
        var swarm = CreateSwarm('z', holders).With(Model(1, slices: 1)).Node(1, free: 0, subnet: "z");
        foreach (var node in holders.Select((_, at) => at + 2)) swarm.Holding(node, [0], [], model: 1);
        for (var node = 10; node < 14; node++) swarm.Node(node, free: 0, subnet: $"{node}").Holding(node, [0], [], 1);
        var view = swarm.Holding(1, [0], [], model: 1).SeenBy(1);
        view = view with
        {
            Policy = view.Policy with { RebalancesWhenFull = true },
            Nodes = view.Nodes.SetItems(view.Nodes.Values.Where(node => node.Id.CompareTo(Id(10)) >= 0)
                .Select(node => KeyValuePair.Create(node.Id, node with { AcceptsNothingNew = true }))),
        };

        Assert.Equal(releases, new ReplicationPlanner().Plan(view, CreateSituation(0), Now).Room?.Releases.Length ?? 0);
    }

    [Fact]
    public void UnlocatedCopy_IsNeverSurplus()
    {
        var view = CreateSwarm('?', "abcdefg").Holds(1, 0).SeenBy(1);

        Assert.False(new PeerReplicaFinder(view, view.Self, Now).IsSurplus(view.Models[0].Entry.ModelId, 0));
    }

    private static bool Fetches(SwarmFixture swarm)
    {
        var planner = new ReplicationPlanner();
        return new[] { Now, Now.Plus(60_000) }
            .SelectMany(now => planner.Plan(swarm.SeenBy(1), CreateSituation(), now).Steps)
            .Any(step => step.Action == ReplicationPlanAction.Take);
    }

    private static SwarmFixture CreateSwarm(char self, string holders)
    {
        var swarm = new SwarmFixture().WithCopies(3, FailureDomainRule.Subnet).With(Model(0, slices: 1));
        foreach (var (index, place) in $"{self}{holders}".Index())
        {
            if (place == '?') swarm.Node(index + 1, subnet: "v4:10.8.0.0/24").Unlocated(index + 1);
            else swarm.Node(index + 1, subnet: $"{place}");
            if (index > 0) swarm.Holds(index + 1, 0);
        }
        return swarm;
    }
}
