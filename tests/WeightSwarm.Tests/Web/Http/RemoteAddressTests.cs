using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Http;

/// <summary>The addresses that the remote dashboard is configured with, accepts clients from and prints.</summary>
public sealed class RemoteAddressTests
{
    private static readonly Clock _clock = new(TimeProvider.System);

    private readonly LanAddressClassifier _network = new(_clock, () =>
    [
        new LocalNetworkInterface("docker0", 2, [new(IPAddress.Parse("172.17.0.1"), 16)]),
        new LocalNetworkInterface(
            "eth0", 3, [new(IPAddress.Parse("2001:db8::5"), 64), new(IPAddress.Parse("192.0.2.5"), 24)])
        {
            HasGateway = true,
        },
    ]);

    [Theory]
    [InlineData("0.0.0.0:7000", "0.0.0.0:7000")]
    [InlineData("192.168.1.5", "192.168.1.5:6894")]
    [InlineData("::", "[::]:6894")]
    [InlineData("[::1]:7000", "[::1]:7000")]
    [InlineData("192.168.1", null)]
    [InlineData("nas:6894", null)]
    [InlineData("0.0.0.0:70000", null)]
    [InlineData("true", null)]
    public void Listen_IsParsed(string text, string? expected) =>
        Assert.Equal(expected, SettingTable.DashboardListen.Kind.Read(text)?.ToString());

    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1/32")]
    [InlineData("::1", "::1/128")]
    [InlineData("172.18.0.0/16", "172.18.0.0/16")]
    [InlineData("0.0.0.0/0", null)]
    [InlineData("10/8", null)]
    [InlineData("proxy", null)]
    public void Proxy_IsParsed(string text, string? expected) =>
        Assert.Equal(expected, SettingTable.DashboardProxies.Kind.Read(text)?.ToString());

    [Theory]
    [InlineData("::ffff:10.1.2.3", true, "10.1.2.3")]
    [InlineData("::ffff:192.0.2.77", true, "192.0.2.77")]
    [InlineData("2001:db8::77", true, "2001:db8::77")]
    [InlineData("198.51.100.7", false, "198.51.100.7")]
    [InlineData("2001:db8:1::77", false, "2001:db8:1::")]
    public void Client_IsLocal_IfPrivateOrOnASubnet(string client, bool isLocal, string key) => Assert.Equal(
        (isLocal, key),
        (_network.Contains(IPAddress.Parse(client)), $"{_network.GetClientKey(IPAddress.Parse(client))}"));

    [Theory]
    [InlineData("0.0.0.0", "", "", "http://192.0.2.5:6894")]
    [InlineData("::", "100.64.0.9", "100.64.0.5", "http://100.64.0.5:6894")]
    [InlineData("::", "2001:db8::9", "2001:db8::5", "http://[2001:db8::5]:6894")]
    [InlineData("0.0.0.0", "2001:db8::9", "2001:db8::5", "http://192.0.2.5:6894")]
    [InlineData("172.17.0.1", "", "", "http://172.17.0.1:6894")]
    [InlineData("0.0.0.0", "198.51.100.7", "192.0.2.5", "")]
    [InlineData("127.0.0.1", "", "", "")]
    public void DashboardUrl_IsOneThatTheUserCanReach(string listen, string client, string server, string url) =>
        Assert.Equal(
            url, CreateFinder(listen).FindDashboardUrl(new UserLocation { SshClient = client, SshServer = server }));

    [Theory]
    [InlineData(null, "http://127.0.0.1:6894", "http://127.0.0.1:6893")]
    [InlineData("http://nas.local:8000/", "http://nas.local:8000", "http://nas.local:6893")]
    [InlineData("https://swarm.example.org", "https://swarm.example.org", "http://127.0.0.1:6893")]
    public void Container_NeverPrintsItsOwnAddress(string? configured, string dashboard, string endpoint)
    {
        var (finder, user) = (CreateFinder("::", configured), new UserLocation { InContainer = true });
        Assert.Equal((dashboard, endpoint), (finder.FindDashboardUrl(user), finder.FindEndpointUrl(user)));
    }

    private ExternalUrlFinder CreateFinder(string listen, string? url = null) => new(
        new DaemonOptions { StateFolder = "/", LanPort = 0 },
        new LiveSettings(
            NodeSettings.Read(DaemonConfigSources.Empty with
            {
                Environment = name => name == SettingTable.DashboardUrl.Variable ? url : null,
            }), _clock, NullLogger<LiveSettings>.Instance),
        new HttpServerPorts { Dashboard = new(IPAddress.Parse(listen), 6894), Lan = 6893 }, _network);
}
