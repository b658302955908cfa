using System.Net;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Tests.Node.Networking.Gossip;

public sealed class LanDetectorTests
{
    private static readonly LocalNetworkInterface[] _interfaces =
    [
        Create("192.168.1.2", 16, "192.168.1.1"),
        Create("2a01:db8::2", 128, "fe80::1"),
        Create("45.10.1.2", 24, "45.10.1.1"),
        Create("100.64.0.2", 10, "100.64.0.1"),
        Create("10.147.0.2", 24),
        Create("192.168.9.2", 24, "192.168.9.1") with { IsEthernet = false },
    ];

    [Theory]
    [InlineData("192.168.1.3", false)]
    [InlineData("::ffff:192.168.1.3", false)]
    [InlineData("2a01:db8::3", false)]
    [InlineData("192.168.1.1", true)]
    [InlineData("192.168.1.2", null)]
    [InlineData("192.168.9.3", null)]
    [InlineData("2a01:db8:0:1::3", null)]
    [InlineData("45.10.1.3", null)]
    [InlineData("100.64.0.3", null)]
    [InlineData("10.147.0.3", null)]
    public void OnlyNeighboursBehindTheSameRouter_AreOnTheLan(string remote, bool? isRouter) =>
        Assert.Equal(isRouter, LanDetector.Find(IPAddress.Parse(remote), () => _interfaces)?.IsRouter);

    [Fact]
    public void OwnAddresses_LeaveOutTunnels_AndHaveASubnetOnlyBehindARouter()
    {
        string[] own = ["192.168.9.2:7000", "100.64.0.2:7000", "192.168.1.2:7000", "10.147.0.2:7000"];

        var listed = LanDetector.ListOwn(own.Select(IPEndPoint.Parse), _interfaces);

        Assert.Equal(
            ["192.168.1.2:7000 in 192.168.0.0/16", "10.147.0.2:7000 in "],
            listed.Select(lan => $"{lan.EndPoint} in {lan.Subnet}"));
    }

    private static LocalNetworkInterface Create(string address, int bits, params string[] gateways) =>
        new("test", 1, [new InterfaceAddress(IPAddress.Parse(address), bits)])
        {
            IsEthernet = true,
            Gateways = [.. gateways.Select(IPAddress.Parse)],
        };
}
