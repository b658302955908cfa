using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public sealed class ByteRateLimiterTests
{
    private const int Rate = 2_000_000, Chunk = 16_384, Seconds = 60;

    [Theory]
    [InlineData(1)]
    [InlineData(128)]
    public void SaturatingCircuits_OfAnyPriority_TogetherGetTheRate(int circuits)
    {
        foreach (var priority in Enum.GetValues<TrafficPriority>())
            Assert.InRange(
                Saturate([.. Enumerable.Repeat(priority, circuits)]).Sum(), 0.99 * Rate * Seconds,
                1.01 * Rate * Seconds);
    }

    [Fact]
    public void MediumPriority_GoesFirst_ButOthersDoNotStarve()
    {
        var sent = Saturate(TrafficPriority.Low, TrafficPriority.Medium);

        Assert.InRange(sent[1], 0.98 * Rate * Seconds, Rate * Seconds);
        Assert.InRange(sent[0], Chunk * Seconds / 5, 0.02 * Rate * Seconds);
    }

    [Fact]
    public void HighPriority_DoesNotWaitBehindOthers()
    {
        var limiter = new ByteRateLimiter(new FakeTimeProvider()) { Rate = Rate };
        while (limiter.TryTake(Chunk, TrafficPriority.Medium, TimeSpan.Zero) is null)
        {
        }

        Assert.Null(limiter.TryTake(Chunk, TrafficPriority.High, TimeSpan.Zero));
    }

    [Fact]
    public async Task RemovingTheLimit_ReleasesAWaitingChunk()
    {
        var time = new FakeTimeProvider();
        var limiter = new ByteRateLimiter(time) { Rate = 10_000 };
        var waiting = limiter.WaitAsync(Chunk, TrafficPriority.Low, default);
        Assert.False(waiting.IsCompleted);

        limiter.Rate = 0;
        time.Advance(TimeSpan.FromSeconds(1));

        await waiting.WaitAsync(TimeSpan.FromSeconds(30));
    }

    /// <summary>Returns the bytes sent by circuits that always have a chunk ready.</summary>
    private static long[] Saturate(params TrafficPriority[] circuits)
    {
        var time = new FakeTimeProvider();
        var limiter = new ByteRateLimiter(time) { Rate = Rate };
        var (sent, sinceMs) = (new long[circuits.Length], new int[circuits.Length]);
        for (var now = 0; now < Seconds * 1000; now += 5)
        {
            time.Advance(TimeSpan.FromMilliseconds(5));
            for (var i = 0; i < circuits.Length; i++)
                while (limiter.TryTake(Chunk, circuits[i], TimeSpan.FromMilliseconds(now - sinceMs[i])) is null)
                    (sent[i], sinceMs[i]) = (sent[i] + Chunk, now);
        }
        return sent;
    }
}
