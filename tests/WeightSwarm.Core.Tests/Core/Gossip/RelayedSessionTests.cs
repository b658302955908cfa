using System.Net;
using Google.Protobuf;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.World;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Gossip;

/// <summary>Tests the restrictions on relayed streams, and relay selection.</summary>
public sealed class RelayedSessionTests
{
    private const int Peer = 2;

    private readonly CoreRig _bench = new();
    private readonly SessionId _relayed = new(1000);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void RelayedStream_GivesNoAddressAndNoReachability(bool outbound)
    {
        var hello = CoreRig.Hello();
        hello.Hello.GossipPort = 6890;
        List<CoreOutput> outputs = [.. Open(outbound), .. _bench.Frame(_relayed, hello)];
        _bench.Frame(_relayed, new V1.Frame { Reached = new V1.Reached { Dialled = false } });

        Assert.True(Assert.Single(_bench.Core.Peers).IsRelayed);
        Assert.Null(_bench.Core.PublicIPv4);
        Assert.False(_bench.Core.IsBehindNat);
        Assert.Empty(outputs.OfType<CoreOutput.DialBackRequest>());
        Assert.Empty(outputs.OfType<CoreOutput.SavePeerAddressRequest>());
        Assert.Empty(CoreRig.GetFramesTo(outputs, _relayed).Single(f => f.Hello is not null).Hello.ObservedIp);
    }

    [Fact]
    public void RelayedStream_NeverBecomesAnOverlayLink()
    {
        Open(outbound: true);
        List<CoreOutput> outputs =
        [
            .. _bench.Frame(_relayed, CoreRig.Hello()), .. _bench.Ticks(1_000),
            .. _bench.Frame(_relayed, new V1.Frame { Neighbour = new V1.Neighbour { Active = true } }),
        ];

        var answer = Assert.Single(CoreRig.GetFramesTo(outputs, _relayed), frame => frame.Neighbour is not null);
        Assert.False(answer.Neighbour.Active);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void DirectStream_WinsOverARelayedOne(bool directFirst, bool outbound)
    {
        if (directFirst) _bench.OpenEstablished(Peer, outbound);
        Open(outbound: true);
        _bench.Frame(_relayed, CoreRig.Hello());
        if (!directFirst) _bench.OpenEstablished(Peer, outbound);

        Assert.False(Assert.Single(_bench.Core.Peers).IsRelayed);
    }

    [Fact]
    public void SelectRelays_ReturnsDialableVolunteers_OnlyForPeersThatSupportRelays()
    {
        const int relay = 3, unwilling = 4, hidden = 5, older = 6;
        _bench.Frame(_bench.OpenEstablished(Peer), CoreRig.Push(
            Describe(Peer, port: 0, new V1.Node { UsesRelays = true }),
            Describe(relay, port: 6890, new V1.Node { UsesRelays = true, OffersRelay = true }),
            Describe(unwilling, port: 6890, new V1.Node { UsesRelays = true }),
            Describe(hidden, port: 0, new V1.Node { UsesRelays = true, OffersRelay = true }),
            Describe(older, port: 0, new V1.Node())));
        _bench.Ticks(200);
        var view = _bench.Core.View!;

        Assert.Equal([new SimKey(7, relay).Id], RelaySelector.Select(view, new SimKey(7, Peer).Id));
        Assert.Empty(RelaySelector.Select(view, new SimKey(7, older).Id));
    }

    private IReadOnlyList<CoreOutput> Open(bool outbound) => _bench.Handle(
        new CoreInput.SessionOpened(_relayed, new SimKey(7, Peer).Id, outbound, new IPEndPoint(IPAddress.Any, 0))
        {
            IsRelayed = true,
        });

    private WeightSwarm.Core.Protocol.Records.Record Describe(int key, uint port, V1.Node body)
    {
        body.Endpoints.Add(new V1.Endpoint { Ip = ByteString.CopyFrom(45, (byte)key, 1, 2), GossipPort = port });
        return RecordEnvelopeCodec.Write(
            new SimKey(7, key), TestRecords.Network, RecordKind.Node, [], body, 1, _bench.Now.UnixMs, 30_000);
    }
}
