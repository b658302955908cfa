using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Common.Values;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(1000, 0, 60_000, 1000)]
    [InlineData(1000, 5, 60_000, 32_000)]
    [InlineData(1000, 6, 60_000, 60_000)]
    [InlineData(1000, 64, 60_000, 60_000)]
    [InlineData(1000, -1, 60_000, 1000)]
    [InlineData(long.MaxValue, int.MaxValue, long.MaxValue, long.MaxValue)]
    public void Compute_DoublesUpToTheCap_WithoutOverflow(long delay, int doublings, long max, long expected) =>
        Assert.Equal(expected, Backoff.Compute(delay, doublings, max));
}
