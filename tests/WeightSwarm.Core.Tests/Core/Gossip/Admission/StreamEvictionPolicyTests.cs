using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Tests.Core.Gossip.Admission;

public sealed class StreamEvictionPolicyTests
{
    private const ulong Secret = 42;

    private static StreamEvictionCandidate CreateCandidate(
        long id, byte network, long openedMs, long rttMs = 200, long lastDeliveryMs = long.MinValue) =>
        new(new SessionId(id), IpAddressPrefix.GetWideRange(new IPAddress([20, network, 1, (byte)id])), openedMs, rttMs,
            lastDeliveryMs);

    [Fact]
    public void Choose_FewStreams_EvictsNone() =>
        Assert.Null(StreamEvictionPolicy.Choose(
            [.. Enumerable.Range(1, 12).Select(n => CreateCandidate(n, (byte)n, n))], Secret));

    [Fact]
    public void Choose_EvictsNewestInLargestSubnet()
    {
        // Twenty honest peers in different subnets, and forty newer ones in one subnet with the same RTT.
        var honest = Enumerable.Range(1, 20).Select(n => CreateCandidate(n, (byte)n, openedMs: n));
        var crowd = Enumerable.Range(21, 40).Select(n => CreateCandidate(n, 99, openedMs: 1_000 + n));
        Assert.Equal(new SessionId(60), StreamEvictionPolicy.Choose([.. honest, .. crowd], Secret));
    }

    [Fact]
    public void Choose_ProtectsNearestMostUsefulAndOldest()
    {
        var seed = ulong.Parse(Environment.GetEnvironmentVariable("WEIGHTSWARM_SEED") ?? "20270811");
        var random = new SplitMix64(seed);
        for (var round = 0; round < 200; round++)
        {
            var candidates = Enumerable.Range(1, 60).Select(n => CreateCandidate(
                n, (byte)random.NextBelow(5), random.NextBelow(1_000), random.NextBelow(300),
                random.NextBelow(2) == 0 ? long.MinValue : random.NextBelow(1_000))).ToList();
            var chosen = StreamEvictionPolicy.Choose(candidates, random.Next());
            var evicted = candidates.Single(g => g.Session == chosen);
            Assert.True(
                candidates.Count(g => g.RttMs <= evicted.RttMs) > 8,
                $"seed {seed}: evicted one of the lowest-latency peers");
            Assert.True(
                candidates.Count(g => g.LastDeliveryMs >= evicted.LastDeliveryMs) > 4,
                $"seed {seed}: evicted one of the most useful peers");
            // At most sixteen are protected for other reasons, and half of the rest by age.
            Assert.True(
                candidates.Count(g => g.OpenedMs <= evicted.OpenedMs) > 22,
                $"seed {seed}: evicted one of the oldest peers");
        }
    }

    [Fact]
    public void Core_AtStreamLimit_EvictsOneForNewStream()
    {
        var bench = new CoreRig();
        var first = bench.OpenEstablished(1);
        var peer = 2;
        for (; bench.Core.SessionCount < 80; peer++)
        {
            bench.Wait(10);
            bench.Open(peer);
        }
        bench.Wait(10);
        var (last, outputs) = bench.Open(peer);

        Assert.Equal(80, bench.Core.SessionCount);
        var closed = Assert.Single(outputs.OfType<CoreOutput.CloseSessionRequest>());
        Assert.NotEqual(first, closed.Session);
        Assert.NotEqual(last, closed.Session);
    }
}
