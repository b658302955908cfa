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
    private static readonly int _bucket = Bucket.Compute(SwarmFixture.Model(0, 1).ModelId, Bits);

    private static SwarmView View(SwarmFixture swarm, Func<int, int[]> buckets, bool watched = true)
    {
        var view = swarm.SeenBy(1);
        return view with
        {
            BucketBits = Bits,
            WatchesAll = false,
            Models = [.. view.Models.Select(m => m with { IsWatched = watched })],
            Nodes = view.Nodes.ToDictionary(n => n.Key, n => n.Value with { Buckets = [.. buckets(Number(n.Key))] })
                .ToImmutableSortedDictionary(),
        };
    }

    private static int Number(WeightSwarm.Core.Common.Identity.NodeId id) =>
        Enumerable.Range(1, 200).First(n => SwarmFixture.Id(n) == id);

    private static SwarmFixture Nodes(int count, int copies = 2)
    {
        var swarm = new SwarmFixture().Wanting(copies).With(SwarmFixture.Model(0, 1));
        for (var node = 1; node <= count; node++) swarm.Node(node);
        return swarm;
    }

    [Fact]
    public void Plan_OfAModelThatOthersWatch_SaysNothingOfIt()
    {
        var swarm = Nodes(9).Holds(9, 0);
        var own = SwarmFixture.Own();
        Assert.NotEmpty(new Planner().Plan(View(swarm, _ => []), own, SwarmFixture.Now).Steps);
        var others = View(swarm, _ => [], watched: false);
        Assert.Empty(new Planner().Plan(others, own, SwarmFixture.Now).Steps);
        Assert.Empty(HealthReport.FromView(others, SwarmFixture.Now).Models);
        // A running fetch is not cancelled as if the model had left the catalogue.
        Assert.Empty(new Planner().Plan(others, SwarmFixture.Own(fetching: SliceSet.All(1)), SwarmFixture.Now).Steps);
    }

    /// <summary>
    /// Many nodes rank higher, but none subscribes to the model's bucket, so this node does not wait.
    /// </summary>
    [Fact]
    public void Plan_WithTakersWhoDoNotHearOfTheModel_DoesNotWaitForThem()
    {
        var swarm = Nodes(120, copies: 3).Holds(9, 0);
        var deaf = new Planner().Plan(
            View(swarm, n => n is 1 or 9 ? [_bucket] : [(_bucket + 1) % 8]), SwarmFixture.Own(),
            SwarmFixture.Now).Steps;
        var all = new Planner().Plan(View(swarm, _ => [_bucket]), SwarmFixture.Own(), SwarmFixture.Now).Steps;
        var (waits, longer) = (Assert.Single(deaf).DueInMs, Assert.Single(all).DueInMs);
        Assert.InRange(waits, 0, Timings.Drill.U1.ConfirmMs + Timings.Drill.U1.StepMs);
        Assert.True(longer > waits + Timings.Drill.U1.StepMs, $"{longer} ms with them, {waits} ms without");
    }

    /// <summary>The forecast places copies on unsubscribed nodes only when no subscribed node is left.</summary>
    [Theory]
    [InlineData(5, 0)]
    [InlineData(1, 1)]
    public void First_OfThePlacement_IsOneWhoHearsOfTheModel(int listeners, int deaf)
    {
        var swarm = Nodes(120, copies: 3).Holds(9, 0);
        var view = View(swarm, n => n >= 10 && n < 10 + listeners ? [_bucket] : [(_bucket + 1) % 8]);
        var index = new NodeIndex(view, SwarmFixture.Now);
        var (tally, placement) = (new ModelTally(index, view.Models[0]), new Placement(index));
        tally.Count(0, withOwnClaim: true);
        var taken = new List<int>();
        for (var copy = 0; copy < 2; copy++)
        {
            var node = placement.FindFirst(view.Models[0].Entry, 0, 1, withProbation: false);
            index.MarkHolding(node);
            taken.Add(node);
        }
        Assert.Equal(deaf, taken.Count(node => !index.FollowsBucket(node, _bucket)));
    }

    [Fact]
    public void Relief_WhereTakersAreFew_AsksOfTheFirstInTheOrderAsManyAsAreMissing()
    {
        static int[] BucketsOf(int node) => [Bucket.GetAssigned(SwarmFixture.Id(node), Bits)];
        var nodes = Enumerable.Range(1, 60).ToList();
        var takers = nodes.Count(n => BucketsOf(n).Contains(_bucket));
        var copies = (takers + 3) / 2;
        var swarm = Nodes(60, copies);
        List<int> joined = [];
        foreach (var node in nodes.Where(n => !BucketsOf(n).Contains(_bucket)))
        {
            var own = new Subscriptions(SwarmFixture.Id(node), new BucketRules(1, 0, Bits), 0);
            own.Shard([], Timings.Real, SwarmFixture.Now);
            var view = View(swarm, BucketsOf) with { Self = SwarmFixture.Id(node) };
            if (BucketShortfall.SelectBuckets(view, own, SwarmFixture.Now).Contains(_bucket)) joined.Add(node);
        }
        Assert.InRange(joined.Count, 2, 3);
        Assert.Equal(
            nodes.Where(n => !BucketsOf(n).Contains(_bucket)).OrderBy(n => Bucket.Score(SwarmFixture.Id(n), _bucket))
            .Take(2 * copies - takers).Order(), joined);
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(4, true)]
    public void Relief_OfOneThatHelps_StaysWhileItIsNeeded(int takers, bool stays)
    {
        var view = View(Nodes(20), n => n <= takers ? [_bucket] : [(_bucket + 1) % 8]);
        var own = new Subscriptions(SwarmFixture.Id(1), new BucketRules(1, 0, Bits), 0);
        own.Shard([_bucket], Timings.Real, SwarmFixture.Now);
        Assert.Equal(stays, BucketShortfall.SelectBuckets(view, own, SwarmFixture.Now).Contains(_bucket));
    }

    [Fact]
    public void Relief_ByAFullNode_IsNone()
    {
        var swarm = Nodes(20).Node(1, free: 1);
        var own = new Subscriptions(SwarmFixture.Id(1), new BucketRules(1, 0, Bits), 0);
        own.Shard([_bucket], Timings.Real, SwarmFixture.Now);
        Assert.Empty(BucketShortfall.SelectBuckets(View(swarm, _ => [(_bucket + 1) % 8]), own, SwarmFixture.Now));
    }
}
