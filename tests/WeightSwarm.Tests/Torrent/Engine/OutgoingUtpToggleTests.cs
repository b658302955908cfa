using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Torrent;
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

    [Fact]
    public void Request_ExpiresWithoutAnotherCall_UnlessRenewed()
    {
        var (time, applied) = (new FakeTimeProvider(), new List<string>());
        var options = LibtorrentTestFactory.Options with { UsesInternet = true, DialsTcp = true };
        using var toggle = CreateToggle(applied, options, time);

        toggle.Request();
        time.Advance(TimeSpan.FromSeconds(20));
        toggle.Request();
        time.Advance(TimeSpan.FromSeconds(29));
        Assert.Equal(["enable_outgoing_utp=1\n"], applied);

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(["enable_outgoing_utp=1\n", "enable_outgoing_utp=0\n"], applied);
    }

    [Fact]
    public void CutOff_OverridesRequests_ForFiveMinutes()
    {
        var (time, applied) = (new FakeTimeProvider(), new List<string>());
        var options = LibtorrentTestFactory.Options with { UsesInternet = true };
        using var toggle = CreateToggle(applied, options, time);

        toggle.OnCutOff();
        toggle.Request();
        time.Advance(TimeSpan.FromSeconds(299));
        Assert.Equal(["enable_outgoing_utp=0\n"], applied);

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(["enable_outgoing_utp=0\n", "enable_outgoing_utp=1\n"], applied);
    }

    private static OutgoingUtpToggle CreateToggle(
        List<string> applied, TorrentEngineOptions options, FakeTimeProvider time) => new(
        applied.Add, options,
        callback => time.CreateTimer(callback, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
}
