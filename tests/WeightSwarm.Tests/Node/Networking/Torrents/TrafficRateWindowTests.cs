using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public class TrafficRateWindowTests
{
    private readonly TrafficRateWindow _window = new();

    [Fact]
    public void SampleRightAfterAnother_StillShowsTheRate()
    {
        Assert.Null(Add(bytes: 0, ms: 0));
        Assert.Equal(1_000, Add(bytes: 20_000, ms: 20_000));
        Assert.Equal(999, Add(bytes: 20_000, ms: 20_010));
    }

    [Fact]
    public void FrequentSamples_FallToZeroAfterTheTransferEnds()
    {
        Add(bytes: 0, ms: 0);
        var rates = Enumerable.Range(1, 40).Select(step => Add(bytes: 500, ms: step * 100)).ToList();
        Assert.Equal((5_000L, 0L), (rates[0], rates[^1]));
    }

    [Fact]
    public void SampleAfterALongGap_StartsANewWindow()
    {
        Add(bytes: 0, ms: 0);
        Assert.Null(Add(bytes: 1_000_000, ms: 60_000));
        Assert.Equal(1_000, Add(bytes: 1_000_400, ms: 60_400));
    }

    private long? Add(long bytes, long ms) => _window.Add(new ByteCountSample(0, bytes, 0, ms))?.Down;
}
