using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Gossip;

namespace WeightSwarm.Tests.Core.Swarm;

/// <summary>The addresses that a node publishes, and the location that others derive from them.</summary>
public sealed class OwnEndpointSelectorTests
{
    private const string Lan = "192.168.1.2", Home = "45.11.1.2", Server = "45.10.1.2", Proxy = "172.17.0.1";

    private readonly CoreRig _bench = new();

    [Fact]
    public void BoundToLanAddress_PublishesObservedPublicAddress()
    {
        Describe(Lan);
        Dial(2, Server, observed: Home);
        Assert.Equal([$"{Home} 16890 16891"], GetEndpoints());
    }

    [Theory]
    [InlineData(Lan)]
    [InlineData("0.0.0.0")]
    public void WithLanPeer_KeepsPrivateAddressButIsLocatedByPublicOne(string listen)
    {
        Describe(listen);
        Dial(2, "192.168.1.3", observed: Lan);
        Assert.Equal([$"{Lan} 6890 6891"], GetEndpoints());

        Dial(3, Server, observed: Home);
        Assert.Equal([$"{Home} 16890 16891", $"{Lan} 6890 6891"], GetEndpoints());
        Assert.Equal(["v4:45.11.1.0/24"], _bench.Core.View!.Nodes[_bench.Core.Self].Subnets.AsEnumerable());
    }

    [Fact]
    public void WithMemberBehindSameRouter_PublishesPrivateAddressWithoutBecomingDialable()
    {
        Describe(Lan);
        var session = Dial(2, Server, observed: Home);
        _bench.Frame(session, new V1.Frame { Reached = new V1.Reached { Dialled = false } });
        _bench.Frame(session, CoreRig.Push(_bench.NodeRecord(3, 1, IPEndPoint.Parse($"{Home}:0"))));
        Assert.Equal([$"{Home} 0 16891", $"{Lan} 0 6891"], GetEndpoints());
    }

    [Theory]
    [InlineData(Lan, Proxy)]
    [InlineData("0.0.0.0", Proxy)]
    [InlineData("0.0.0.0", "127.0.0.1")]
    public void PeerBehindUserlandProxy_DoesNotSetLocation(string listen, string proxy)
    {
        Describe(listen);
        Dial(2, Server, observed: proxy);
        Assert.Empty(GetEndpoints());

        Dial(3, "45.12.1.2", observed: Home);
        Assert.Equal([$"{Home} 16890 16891"], GetEndpoints());
    }

    [Theory]
    [InlineData(Home, 0)]
    [InlineData("45.99.1.2", 16890)]
    public void FailedDialBack_AppliesOnlyToObservedAddress(string announced, int port)
    {
        Describe(announced, isAnnounced: true);
        var session = Dial(2, Server, observed: Home);
        _bench.Frame(session, new V1.Frame { Reached = new V1.Reached { Dialled = false } });
        Assert.Equal([$"{announced} {port} 16891"], GetEndpoints());
    }

    [Fact]
    public void PublicIPv6Address_DoesNotHideSharedLan()
    {
        _bench.Handle(new CoreInput.NodeDescriptionChanged(new AdvertisedNodeInfo(
            [(IPAddress.Any, 6890, 6891), (IPAddress.Parse("2a01::1"), 6890, 6891)], "", "", false, "1", 1)));
        Dial(2, "192.168.1.3", observed: Lan);
        _bench.Ticks(5_000);
        Assert.Equal(
            ["v4:192.168.1.0/24", "v6:2a01::/48"], _bench.Core.View!.Nodes[_bench.Core.Self].Subnets.AsEnumerable());
    }

    private void Describe(string address, bool isAnnounced = false) =>
        _bench.Handle(new CoreInput.NodeDescriptionChanged(
            new AdvertisedNodeInfo([(IPAddress.Parse(address), 16890, 16891)], "", "", false, "1", 1)
            {
                LanEndpoints = [(IPAddress.Parse(Lan), 6890, 6891)],
                AnnouncedAddresses = isAnnounced ? [IPAddress.Parse(address)] : [],
            }));

    private SessionId Dial(int peer, string address, string observed)
    {
        var session = new SessionId(peer);
        _bench.Handle(new CoreInput.SessionOpened(
            session, new SimKey(7, peer).Id, Outbound: true, IPEndPoint.Parse($"{address}:6890")));
        var hello = CoreRig.Hello();
        hello.Hello.ObservedIp = ByteString.CopyFrom(IPAddress.Parse(observed).GetAddressBytes());
        _bench.Frame(session, hello);
        return session;
    }

    private List<string> GetEndpoints()
    {
        _bench.Ticks(5_000);
        return [.. _bench.Core.Nodes[_bench.Core.Self].Endpoints
            .Select(e => $"{new IPAddress(e.Ip.Span)} {e.GossipPort} {e.TorrentPort}")];
    }
}
