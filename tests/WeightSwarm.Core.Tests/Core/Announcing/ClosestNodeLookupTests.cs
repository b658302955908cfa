using System.Net;
using WeightSwarm.Core.Announcing;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Announcing;

public sealed class ClosestNodeLookupTests
{
    private const ulong Seed = 1, Key = 0x1234_5678_9abc_def0;
    private const int Keys = 100;

    [Theory]
    [InlineData(150)]
    [InlineData(3_000)]
    public void FirstLookup_EndsAmongTheNodesThatASearchAsks_EvenOnACongestedLine(long delayMs)
    {
        var dht = new SimulatedDht(Seed) { DelayMs = delayMs };

        var found = ListKeys().Select(key => dht.LookUp(key, []).Intersect(dht.ListClosest(key).Take(8)).Count());

        Assert.InRange(found.Count(count => count >= 4), Keys * 99 / 100, Keys);
    }

    [Fact]
    public void Renewals_AskAboutTenNodes_AndFollowThoseThatComeAndGo()
    {
        var (dht, queries) = (new SimulatedDht(Seed), 0);
        var stored = ListKeys().ToDictionary(key => key, key => dht.LookUp(key, []));

        for (dht.Round = 1; dht.Round <= 20; dht.Round++)
            foreach (var key in ListKeys())
            {
                stored[key] = dht.LookUp(key, stored[key]);
                queries += dht.Asked.Count;
            }
        dht.Round--;

        Assert.InRange(queries / (20 * Keys), ClosestNodeLookup.Replicas, 10);
        Assert.All(stored, one => Assert.InRange(one.Value.Intersect(dht.ListClosest(one.Key).Take(8)).Count(), 3, 5));
    }

    [Fact]
    public void RememberedNodes_AllGone_AreReplacedThroughTheRoutingTable()
    {
        var dht = new SimulatedDht(Seed);
        var live = dht.ListClosest(Key).Take(50).ToList();
        var gone = Enumerable.Range(0, 40).Select(distance => SimulatedDht.GetNode((int)(Key >> 44) ^ distance))
            .Except(live).Take(ClosestNodeLookup.Replicas);

        Assert.Equal(ClosestNodeLookup.Replicas, dht.LookUp(Key, gone).Intersect(live).Count());
    }

    [Fact]
    public void Referrals_IntoTheLan_OrWithAnInventedId_AreNotAsked()
    {
        DhtNode[] bad =
        [
            new(Key ^ (1UL << 30), IPEndPoint.Parse("10.0.0.1:6881")),
            new(Key ^ (1UL << 31), IPEndPoint.Parse("90.0.0.1:0")),
            new(Key ^ 1, IPEndPoint.Parse("91.0.0.1:6881")),
        ];
        var dht = new SimulatedDht(Seed) { Tamper = reply => reply with { Nodes = [.. bad, .. reply.Nodes] } };

        Assert.Equal(ClosestNodeLookup.Replicas, dht.LookUp(Key, []).Count);
        Assert.Empty(dht.Asked.Intersect(bad.Select(node => node.Address)));
    }

    [Fact]
    public void OneSubnet_WithManyCloseIds_IsAskedOnce()
    {
        var crowd = Enumerable.Range(1, 8)
            .Select(host => new DhtNode(Key ^ ((ulong)host << 30), IPEndPoint.Parse($"90.0.0.{host}:6881"))).ToList();
        var dht = new SimulatedDht(Seed) { Tamper = reply => reply with { Nodes = [.. crowd, .. reply.Nodes] } };

        dht.LookUp(Key, []);

        Assert.Single(dht.Asked.Intersect(crowd.Select(node => node.Address)));
    }

    [Fact]
    public void EndlessReferrals_EndAtTheLimit()
    {
        var next = 0;
        var dht = new SimulatedDht(Seed)
        {
            Tamper = reply => reply with
            {
                Token = default,
                Nodes = [.. Enumerable.Range(0, 8).Select(_ => SimulatedDht.GetNode(next++))],
            },
        };

        Assert.Empty(dht.LookUp(Key, []));
        Assert.Equal(ClosestNodeLookup.MaxQueries, dht.Asked.Count);
    }

    private static IEnumerable<ulong> ListKeys() =>
        Enumerable.Range(1, Keys).Select(number => SplitMix64.Mix((ulong)number << 32));
}
