using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Tests.Torrent.Engine;

public sealed class OutgoingUtpToggleTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void EngineThatDialsTcp_StartsWithoutOutgoingUtp_ButAcceptsIt(bool dialsTcp, int outgoing)
    {
        var settings = LibtorrentSettingsBuilder
            .FromOptions(LibtorrentTestFactory.Options with { UsesInternet = true, DialsTcp = dialsTcp }).Split('\n');

        Assert.Contains($"enable_outgoing_utp={outgoing}", settings);
        Assert.Contains("enable_incoming_utp=1", settings);
    }
}
