using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public class RateLimitAllocatorTests
{
    [Fact]
    public void NoLimit_LeavesAllEnginesUnlimited() =>
        Assert.Equal<int>([0, 0], [.. RateLimitAllocator.Compute(0, [5, 5], [0, 0])]);

    [Fact]
    public void SingleEngine_GetsEntireLimit() =>
        Assert.Equal<int>([1000], [.. RateLimitAllocator.Compute(1000, [0], [0])]);

    [Fact]
    public void IdleAndBusyEngine_BusyOneGetsAlmostAll() =>
        Assert.Equal<int>([10, 990], [.. RateLimitAllocator.Compute(1000, [0, 500], [500, 500])]);

    [Fact]
    public void TwoBusyEngines_ShareEvenly() =>
        Assert.Equal<int>([500, 500], [.. RateLimitAllocator.Compute(1000, [10, 990], [10, 990])]);

    [Fact]
    public void RandomInputs_NeverExceedLimit()
    {
        var random = new Random(7);
        for (var round = 0; round < 10_000; round++)
        {
            var count = random.Next(1, 6);
            var limit = random.Next(10_000, int.MaxValue);
            var rates = Enumerable.Range(0, count).Select(_ => random.NextInt64(0, 2L * limit)).ToArray();
            var shares = Enumerable.Range(0, count).Select(_ => random.Next(0, limit)).ToArray();
            var allocated = RateLimitAllocator.Compute(limit, rates, shares);
            Assert.True(
                allocated.Sum(g => (long)g) <= limit, $"round {round}: {string.Join(' ', allocated)} of {limit}");
            Assert.All(allocated, g => Assert.True(g >= limit / 100 / 2, $"round {round}: {g} of {limit}"));
        }
    }
}
