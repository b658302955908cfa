using System.Net;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Node.Lifecycle.Networks;

/// <summary>The choice of an invite's four addresses.</summary>
public sealed class InviteBuilderTests
{
    [Theory]
    [InlineData("192.168.1.2 45.1.1.1", "", "45.1.1.1 192.168.1.2")]
    [InlineData("192.168.1.2", "45.2.1.1 45.3.1.1 45.4.1.1 45.5.1.1", "45.2.1.1 45.3.1.1 45.4.1.1 192.168.1.2")]
    [InlineData("45.1.1.1 45.1.1.2 45.1.1.3 45.1.1.4 2a01::1", "45.2.1.1", "45.1.1.1 2a01::1 45.1.1.2 45.2.1.1")]
    [InlineData("10.0.0.1 10.1.0.1 10.2.0.1 10.3.0.1 10.4.0.1", "45.2.1.1", "45.2.1.1 10.0.0.1 10.1.0.1 10.2.0.1")]
    public void Combine_KeepsEachKindAndListsPublicFirst(string own, string members, string expected) =>
        Assert.Equal(ParseEndPoints(expected), InviteBuilder.Combine(ParseEndPoints(own), ParseEndPoints(members)));

    [Fact]
    public void RankAddresses_PrefersDefaultRouteAndSkipsContainerBridges()
    {
        LocalNetworkInterface[] interfaces =
        [
            Create("lo", 1, "127.0.0.1 ::1") with { IsLoopback = true }, Create("docker0", 2, "172.17.0.1"),
            Create("br-5f2a", 3, "172.18.0.1"), Create("wg0", 4, "10.8.0.2"), Create("eth1", 5, "169.254.3.4"),
            Create("br-lan", 6, "192.168.1.2 fe80::1 fd00::1 2a01::1 2a01::2") with { HasGateway = true },
        ];
        Assert.Equal(
            Parse("192.168.1.2 10.8.0.2 2a01::1"),
            AdvertisedEndpoints.RankAddresses(interfaces, usableIPv6: Parse("fd00::1 2a01::1 2a01::2")));
    }

    private static LocalNetworkInterface Create(string name, int index, string addresses) =>
        new(name, index, [.. Parse(addresses).Select(address => new InterfaceAddress(address, 24))]);

    private static List<IPAddress> Parse(string text) =>
        [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse)];

    private static List<IPEndPoint> ParseEndPoints(string text) =>
        [.. Parse(text).Select(a => new IPEndPoint(a, 6890))];
}
