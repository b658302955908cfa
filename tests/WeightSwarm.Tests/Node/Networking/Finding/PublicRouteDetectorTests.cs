using System.Net;
using Google.Protobuf;
using WeightSwarm.Node.Networking.Finding;

namespace WeightSwarm.Tests.Node.Networking.Finding;

/// <summary>Whether a node counts as open to outsiders before a member has confirmed it.</summary>
public sealed class PublicRouteDetectorTests
{
    [Theory]
    [InlineData("45.10.1.2", true)]
    [InlineData("10.0.0.2 45.10.1.2", true)]
    [InlineData("2a01:4f8::2", true)]
    [InlineData("192.168.1.2", false)]
    [InlineData("100.64.1.2 fd00::2", false)]
    [InlineData("192.168.1.2 2a01:4f8::2", false)]
    [InlineData("", false)]
    public void UntestedNode_NeedsAPublicAddress_ThatEveryOutsiderCanUse(string addresses, bool isOpen) =>
        Assert.Equal(isOpen, PublicRouteDetector.IsPresumedOpen(new(), Parse(addresses), isForwarded: false));

    [Fact]
    public void UntestedNode_BehindARouterThatForwards_IsOpen() =>
        Assert.True(PublicRouteDetector.IsPresumedOpen(null, Parse("192.168.1.2"), isForwarded: true));

    [Theory]
    [InlineData(0u, false)]
    [InlineData(6890u, true)]
    public void FailedTest_OutweighsAPublicAddressAndAMapping(uint gossipPort, bool isOpen)
    {
        var record = new V1.Node();
        record.Endpoints.Add(new V1.Endpoint { Ip = ByteString.CopyFrom(45, 10, 1, 2), GossipPort = gossipPort });

        Assert.Equal(isOpen, PublicRouteDetector.IsPresumedOpen(record, Parse("45.10.1.2"), isForwarded: true));
    }

    private static List<IPAddress> Parse(string addresses) =>
        [.. addresses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse)];
}
