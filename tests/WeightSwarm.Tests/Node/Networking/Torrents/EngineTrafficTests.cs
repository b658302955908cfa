using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public sealed class EngineTrafficTests
{
    private readonly EngineTraffic _traffic = new();

    [Fact]
    public void Engines_AddUp_AndALateReadingCountsNothingTwice()
    {
        var (main, restore) = (new object(), new object());

        foreach (var (engine, bytes) in new[] { (main, 500), (restore, 30), (main, 400), (main, 600) })
            _traffic.Update(engine, new Dictionary<string, long> { ["dht.dht_bytes_out"] = bytes });

        Assert.Equal((new WireBytes(630, 0), new WireBytes(630, 0)), _traffic.GetTotals());
    }
}
