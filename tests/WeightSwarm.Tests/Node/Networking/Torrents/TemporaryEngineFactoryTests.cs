using System.Net;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Torrent;
using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public class TemporaryEngineFactoryTests
{
    private static readonly EngineAudience[] _audiences =
        [EngineAudience.Members, EngineAudience.NamedSeeders, EngineAudience.Anyone, EngineAudience.Strangers([])];

    [Theory]
    [InlineData("::")]
    [InlineData("wg0")]
    public void EveryEngine_IsReadOnlyInTheDht_AndMapsNoPort(string listen) => Assert.All(_audiences, audience =>
    {
        var options = CreateOptions(listen, audience);
        Assert.Equal("1", GetSetting(options, "dht_read_only"));
        Assert.Equal("0", GetSetting(options, "enable_upnp"));
        Assert.Equal("0", GetSetting(options, "enable_natpmp"));
    });

    [Fact]
    public void PrivateEngine_WhenItsInterfaceReturns_StaysSilent()
    {
        var options = CreateOptions("wg0", EngineAudience.NamedSeeders);
        var rebound = LibtorrentSettingsBuilder.FormatBinding(options, CreateVpn()).Split('\n');
        Assert.Contains("enable_natpmp=0", rebound);
        Assert.Contains("dht_bootstrap_nodes=", rebound);
    }

    [Fact]
    public void NamedSeeders_AreNotSearchedFor_ButKeepTheInternetsTimeouts()
    {
        var options = CreateOptions("::", EngineAudience.NamedSeeders);
        Assert.Equal("0", GetSetting(options, "enable_dht"));
        Assert.Equal("0", GetSetting(options, "enable_lsd"));
        Assert.Equal("15", GetSetting(options, "peer_connect_timeout"));
    }

    [Theory]
    [InlineData("::", false, false)]
    [InlineData("wg0", false, false)]
    [InlineData("0.0.0.0", false, true)]
    [InlineData("10.8.0.2", false, true)]
    [InlineData("2001:db8::2", true, false)]
    public void ListenAddress_RulesOutTheOtherIPVersion(string listen, bool blocksIPv4, bool blocksIPv6)
    {
        foreach (var options in _audiences.Select(audience => CreateOptions(listen, audience)))
            Assert.Equal((blocksIPv4, blocksIPv6), (Blocks(options, "192.0.2.1"), Blocks(options, "2001:db8::1")));
        Assert.False(Blocks(CreateOptions(listen, EngineAudience.Anyone), "127.0.0.1"));
    }

    [Fact]
    public void AllIPv4Addresses_OpenNoIPv6Socket() =>
        Assert.Equal("0.0.0.0:0", GetSetting(CreateOptions("0.0.0.0", EngineAudience.Anyone), "listen_interfaces"));

    [Fact]
    public void Strangers_ReachOnlyThePrivateRangesThatTheUserNamed()
    {
        var options = CreateOptions("::", EngineAudience.Strangers([IPEndPoint.Parse("10.0.0.5:6891")]));
        Assert.False(Blocks(options, "10.0.0.5"));
        Assert.True(Blocks(options, "192.168.1.1"));
    }

    private static TorrentEngineOptions CreateOptions(string listen, EngineAudience audience)
    {
        var network = new StandaloneOptions([], [], null, TimeProvider.System) { Listen = listen }.ToNetwork();
        return TemporaryEngineFactory.CreateStandalone(network).CreateOptions(audience, new EngineTuning());
    }

    private static BoundNetworkInterface CreateVpn() => new("wg0", 7, [IPAddress.Parse("10.8.0.2")]);

    private static bool Blocks(TorrentEngineOptions options, string address) =>
        options.Blocked.Any(range => range.Contains(IPAddress.Parse(address)));

    private static string GetSetting(TorrentEngineOptions options, string name) =>
        LibtorrentSettingsBuilder.FromOptions(options, CreateVpn()).Split('\n').Select(line => line.Split('='))
            .Last(parts => parts[0] == name)[1];
}
