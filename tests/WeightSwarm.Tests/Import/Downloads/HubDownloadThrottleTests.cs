using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Tests.Import.Downloads;

public sealed class HubDownloadThrottleTests
{
    [Fact]
    public async Task Block_IsCountedInFull_WhenItsWaitIsCancelled()
    {
        const int blockBytes = 200_000;
        var counted = 0L;
        var share = new HubDownloadThrottle(bytes => counted += bytes, new FakeTimeProvider());
        await share.SetLimitsAsync(new RateLimits(Up: 0, Down: 1_000), CancellationToken.None);
        using var pause = new CancellationTokenSource();

        var consuming = share.ConsumeAsync(blockBytes, pause.Token);
        Assert.InRange(counted, 1, blockBytes - 1);
        await pause.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => consuming);
        Assert.Equal(blockBytes, counted);
        Assert.Equal((0L, blockBytes), await share.GetByteCountsAsync(CancellationToken.None));
    }
}
