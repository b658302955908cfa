using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>How a node advertises an IPv6 address alongside an IPv4 one, and which peers dial it.</summary>
public sealed class IPv6AddressTests
{
    private static readonly IPAddress _own = IPAddress.Parse("2a01::1");

    private readonly CoreRig _bench = new();

    [Fact]
    public void DualStackNode_AdvertisesIPv6InIpv6PortFieldOnly()
    {
        Describe((IPAddress.Any, 7100, 7101), (_own, 6890, 6891));
        var session = _bench.OpenEstablished(2, outbound: true);
        _bench.Ticks(1_000);
        Assert.Equal([("10.0.1.1", 7100u, 0u), ("2a01::1", 0u, 6890u)], GetEndpoints());

        _bench.Frame(session, new V1.Frame { Reached = new V1.Reached { Dialled = false } });
        _bench.Ticks(5_000);
        Assert.Equal([("10.0.1.1", 0u, 0u), ("2a01::1", 0u, 6890u)], GetEndpoints());
    }

    [Fact]
    public void IPv6OnlyNode_AdvertisesRegularGossipPort()
    {
        Describe((_own, 6890, 6891));
        _bench.Ticks(1_000);
        Assert.Equal([("2a01::1", 6890u, 0u)], GetEndpoints());
    }

    [Theory]
    [InlineData("2a01::1", true)]
    [InlineData("10.0.1.1", false)]
    public void Dial_OverIPv6_RequiresLocalIPv6Address(string own, bool dials)
    {
        Describe((IPAddress.Parse(own), 6890, 6891));
        var body = new V1.Node
        {
            Endpoints =
            {
                new V1.Endpoint
                {
                    Ip = ByteString.CopyFrom(IPAddress.Parse("2a02::2").GetAddressBytes()), Ipv6GossipPort = 6890,
                },
            },
        };
        var record = RecordEnvelopeCodec.Write(
            new WeightSwarm.Simulation.World.SimKey(7, 3), TestRecords.Network, RecordKind.Node, [], body, 1,
            _bench.Now.UnixMs, 30_000);
        _bench.Frame(_bench.OpenEstablished(2), CoreRig.Push(record));

        var dialled =
            _bench.Ticks(10_000).OfType<CoreOutput.DialPeerRequest>().Select(d => d.Address.ToString()).ToList();

        Assert.Equal(dials, dialled.Contains("[2a02::2]:6890"));
    }

    private void Describe(params (IPAddress, int, int)[] endpoints) =>
        _bench.Handle(
            new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo([.. endpoints], "", "", false, "1", 1)));

    private List<(string, uint, uint)> GetEndpoints() => [.. _bench.Core.Nodes[_bench.Core.Self].Endpoints
        .Select(e => (new IPAddress(e.Ip.Span).ToString(), e.GossipPort, e.Ipv6GossipPort))];
}
