using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Tests.Export.Endpoint;

public class RetryDelaysTests
{
    [Theory]
    [InlineData(1_000_000)]
    [InlineData(100_000)]
    [InlineData(15_000)]
    public void FiveRetries_OutlastATokenizerOnASlowLine(int bytesPerSecond)
    {
        const long FirstByteWaitMs = 6_000;
        var (delays, arrivalMs, nowMs) = (new RetryDelays(), 17_000_000_000 / bytesPerSecond, FirstByteWaitMs);

        for (var retry = 0; retry < 5 && nowMs < arrivalMs; retry++)
            nowMs += (long)delays.Next(default, 0, nowMs, arrivalMs - nowMs).TotalMilliseconds + FirstByteWaitMs;

        Assert.InRange(nowMs, arrivalMs, 2 * arrivalMs);
    }
}
