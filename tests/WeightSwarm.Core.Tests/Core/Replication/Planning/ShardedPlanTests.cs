using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>A network of eight buckets. Node 1 plans and node 9 holds the data.</summary>
public sealed class ShardedPlanTests
{
    private const int Bits = 3;
    private static readonly int _bucket = CatalogueBucket.Compute(SwarmFixture.Model(0, 1).ModelId, Bits);

    private static SwarmView CreateView(SwarmFixture swarm, Func<int, int[]> buckets, bool watched = true)
    {
        var view = swarm.SeenBy(1);
        return view with
        {
            BucketBits = Bits,
            WatchesAll = false,
            Models = [.. view.Models.Select(m => m with { IsWatched = watched })],
            Nodes = view.Nodes.ToDictionary(
                n => n.Key, n => n.Value with { Buckets = [.. buckets(GetNodeNumber(n.Key))] })
                .ToImmutableSortedDictionary(),
        };
    }

    private static int GetNodeNumber(WeightSwarm.Core.Common.Identity.NodeId id) =>
        Enumerable.Range(1, 200).First(n => SwarmFixture.Id(n) == id);

    private static SwarmFixture CreateSwarm(int count, int copies = 2)
    {
        var swarm = new SwarmFixture().WithCopies(copies).With(SwarmFixture.Model(0, 1));
        for (var node = 1; node <= count; node++) swarm.Node(node);
        return swarm;
    }

    [Fact]
    public void Plan_UnwatchedModel_HasNoSteps()
    {
        var swarm = CreateSwarm(9).Holds(9, 0);
        var own = SwarmFixture.CreateSituation();
        Assert.NotEmpty(new ReplicationPlanner().Plan(CreateView(swarm, _ => []), own, SwarmFixture.Now).Steps);
        var others = CreateView(swarm, _ => [], watched: false);
        Assert.Empty(new ReplicationPlanner().Plan(others, own, SwarmFixture.Now).Steps);
        Assert.Empty(ModelHealthReport.FromView(others, SwarmFixture.Now).Models);
        // A running fetch is not cancelled as if the model had left the catalogue.
        Assert.Empty(new ReplicationPlanner()
            .Plan(others, SwarmFixture.CreateSituation(fetching: SliceSet.All(1)), SwarmFixture.Now).Steps);
    }

    /// <summary>
    /// Many nodes rank higher, but none subscribes to the model's bucket, so this node does not wait.
    /// </summary>
    [Fact]
    public void Plan_DoesNotWaitForUnsubscribedNodes()
    {
        var swarm = CreateSwarm(120, copies: 3).Holds(9, 0);
        var unsubscribed = new ReplicationPlanner().Plan(
            CreateView(swarm, n => n is 1 or 9 ? [_bucket] : [(_bucket + 1) % 8]), SwarmFixture.CreateSituation(),
            SwarmFixture.Now).Steps;
        var all = new ReplicationPlanner()
            .Plan(CreateView(swarm, _ => [_bucket]), SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps;
        var (waits, longer) = (Assert.Single(unsubscribed).DueInMs, Assert.Single(all).DueInMs);
        Assert.InRange(waits, 0, TimingProfile.Drill.FewCopies.ConfirmMs + TimingProfile.Drill.FewCopies.StepMs);
        Assert.True(
            longer > waits + TimingProfile.Drill.FewCopies.StepMs, $"{longer} ms with them, {waits} ms without");
    }

    /// <summary>The forecast places copies on unsubscribed nodes only when no subscribed node is left.</summary>
    [Theory]
    [InlineData(5, 0)]
    [InlineData(1, 1)]
    public void FindFirst_PrefersSubscribedNodes(int subscribers, int unsubscribed)
    {
        var swarm = CreateSwarm(120, copies: 3).Holds(9, 0);
        var view = CreateView(swarm, n => n >= 10 && n < 10 + subscribers ? [_bucket] : [(_bucket + 1) % 8]);
        var index = new PlannerNodeTable(view, SwarmFixture.Now);
        var placement = new ReplicaPlacementPredictor(index);
        var counted = new ModelReplicaCounter(index, view.Models[0]).Count(0, withOwnClaim: true);
        var taken = new List<int>();
        for (var copy = 0; copy < 2; copy++)
        {
            var node = placement.FindFirst(counted, 1, withProbation: false);
            counted.Marks.MarkHolding(node);
            taken.Add(node);
        }
        Assert.Equal(unsubscribed, taken.Count(node => !index.FollowsBucket(node, _bucket)));
    }

    [Fact]
    public void UndersubscribedBucket_GainsTheTopRankedNodes()
    {
        static int[] GetBuckets(int node) => [CatalogueBucket.GetAssigned(SwarmFixture.Id(node), Bits)];
        var nodes = Enumerable.Range(1, 60).ToList();
        var candidates = nodes.Count(n => GetBuckets(n).Contains(_bucket));
        var copies = (candidates + 3) / 2;
        var swarm = CreateSwarm(60, copies);
        List<int> joined = [];
        foreach (var node in nodes.Where(n => !GetBuckets(n).Contains(_bucket)))
        {
            var own = new LocalBucketSubscriptions(
                SwarmFixture.Id(node), new BucketRules(1, 0, Bits), 0);
            own.Shard([], TimingProfile.Real, SwarmFixture.Now);
            var view = CreateView(swarm, GetBuckets) with { Self = SwarmFixture.Id(node) };
            if (UndersubscribedBucketSelector.SelectBuckets(view, own, SwarmFixture.Now).Contains(_bucket))
                joined.Add(node);
        }
        Assert.InRange(joined.Count, 2, 3);
        Assert.Equal(
            nodes.Where(n => !GetBuckets(n).Contains(_bucket))
                .OrderBy(n => CatalogueBucket.Score(SwarmFixture.Id(n), _bucket))
            .Take(2 * copies - candidates).Order(), joined);
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(4, true)]
    public void UndersubscribedBucket_KeepsASubscriberWhileNeeded(int candidates, bool stays)
    {
        var view = CreateView(CreateSwarm(20), n => n <= candidates ? [_bucket] : [(_bucket + 1) % 8]);
        var own = new LocalBucketSubscriptions(SwarmFixture.Id(1), new BucketRules(1, 0, Bits), 0);
        own.Shard([_bucket], TimingProfile.Real, SwarmFixture.Now);
        Assert.Equal(stays, UndersubscribedBucketSelector.SelectBuckets(view, own, SwarmFixture.Now).Contains(_bucket));
    }

    [Fact]
    public void UndersubscribedBucket_DoesNotGainAFullNode()
    {
        var swarm = CreateSwarm(20).Node(1, free: 1);
        var own = new LocalBucketSubscriptions(SwarmFixture.Id(1), new BucketRules(1, 0, Bits), 0);
        own.Shard([_bucket], TimingProfile.Real, SwarmFixture.Now);
        Assert.Empty(UndersubscribedBucketSelector.SelectBuckets(
            CreateView(swarm, _ => [(_bucket + 1) % 8]), own, SwarmFixture.Now));
    }
}
