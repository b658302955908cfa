using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Tests.Node.Networking.Pausing;

/// <summary>Attached files keep to the rate limits, and to a small allowance during a pause.</summary>
public sealed class AttachedFileLimitTests
{
    private const int ChunkBytes = AttachedFileGate.SmallFileBytes;

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(1000)]
    [InlineData(ChunkBytes)]
    public void Pause_BoundsAllSmallFilesTogether_EachDay(int fileBytes)
    {
        using var pause = new WorkPauseGate([new AlwaysPaused()]);
        var gate = new AttachedFileGate(pause, CreateThrottle(default), new Clock(_time));
        Assert.Null(gate.TryAdmit(ChunkBytes + 1, 1));

        for (var day = 0; day < 2; day++)
        {
            var sent = Enumerable.Range(0, 5000).Count(_ => gate.TryAdmit(fileBytes, fileBytes) is not null);
            Assert.InRange(sent * fileBytes, AttachedFileGate.AllowanceBytes / 2, AttachedFileGate.AllowanceBytes);
            _time.Advance(TimeSpan.FromDays(1));
        }
    }

    [Fact]
    public async Task Pause_EndsADownloadFromAHubOrSite_AndCountsWhatHasArrived()
    {
        using var pause = new WorkPauseGate([new AlwaysPaused()]);
        var throttle = CreateThrottle(default);
        var gate = new AttachedFileGate(pause, throttle, new Clock(_time));

        await Assert.ThrowsAsync<TransferPausedException>(() => gate.OnReceivedAsync(100, CancellationToken.None));

        Assert.Equal((0, 100), throttle.Bytes);
    }

    [Fact]
    public async Task LowLimit_ShortensChunks_SoThatEveryPeerIsAnsweredInTime()
    {
        const int Rate = 1000, Peers = 50, Seconds = 4;
        var throttle = CreateThrottle(new(Rate, Down: 0));
        var chunks = Enumerable.Range(0, Peers).Select(_ => throttle.TakeChunkAsync(ChunkBytes)).ToList();

        _time.Advance(TimeSpan.FromSeconds(Seconds));
        var sizes = await Task.WhenAll(chunks);

        Assert.All(sizes, size => Assert.InRange(size, 1, 1024));
        Assert.InRange(sizes.Sum(), Rate * Seconds, Rate * Seconds + Peers);
        Assert.Equal(sizes.Sum(), throttle.Bytes.Up);
    }

    [Fact]
    public async Task ReceivedBlock_WaitsForTheLimit_AndIsCountedIfCancelled()
    {
        var throttle = CreateThrottle(new(Up: 0, Down: 1000));
        using var stop = new CancellationTokenSource();

        var receiving = throttle.OnReceivedAsync(ChunkBytes, stop.Token);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => receiving);
        Assert.Equal(ChunkBytes, throttle.Bytes.Down);
    }

    private AttachedFileThrottle CreateThrottle(RateLimits share) => new(
        async (consumer, cancellation) =>
        {
            await consumer.SetLimitsAsync(share, cancellation);
            return new DisposeAction(() => { });
        },
        _time);

    private sealed class AlwaysPaused : IPauseCondition
    {
        public PauseReason? Check() => new("manual", "by its owner", "resume it", 0);
    }
}
