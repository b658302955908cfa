using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Tests.Core.Protocol.Records;
using static WeightSwarm.Tests.Core.Gossip.CoreRig;

namespace WeightSwarm.Tests.Core.Gossip;

public sealed class GossipSessionTests
{
    private readonly CoreRig _bench = new();

    [Fact]
    public void NewSession_SendsHelloFirst()
    {
        var (session, outputs) = _bench.Open(2);
        Assert.Equal(V1.Frame.KindOneofCase.Hello, Assert.Single(GetFramesTo(outputs, session)).KindCase);
    }

    [Fact]
    public void SessionToSelf_IsClosed()
    {
        var session = new SessionId(99);
        var outputs = _bench.Handle(
            new CoreInput.SessionOpened(session, TestRecords.Alice.Id, true, GetPeerAddress(1)));
        Assert.Contains("own address", GetCloseReason(outputs, session), StringComparison.Ordinal);
    }

    [Fact]
    public void Frame_BeforeHello_ClosesTheStream()
    {
        var (session, _) = _bench.Open(2);
        var outputs = _bench.Frame(session, new V1.Frame { Ping = new V1.Ping() });
        Assert.Contains("hello", GetCloseReason(outputs, session), StringComparison.Ordinal);
        Assert.Empty(_bench.Frame(session, Hello()));
    }

    [Fact]
    public void Hello_WithWrongNetworkOrProtocol_ClosesTheStream()
    {
        var (session, _) = _bench.Open(2);
        Assert.Equal("another network", GetCloseReason(_bench.Frame(session, Hello(new byte[32])), session));
        (session, _) = _bench.Open(2);
        var old = Hello();
        old.Hello.Protocol = 0;
        Assert.Contains("protocol 0", GetCloseReason(_bench.Frame(session, old), session), StringComparison.Ordinal);
    }

    [Fact]
    public void Hello_Twice_ClosesTheStream()
    {
        var session = _bench.OpenEstablished(2);
        Assert.Equal("a second hello", GetCloseReason(_bench.Frame(session, Hello()), session));
    }

    [Fact]
    public void Handshake_InBothDirections_KeepsTheStreamDialledByTheSmallerId()
    {
        foreach (var peer in Enumerable.Range(2, 6))
        {
            var inbound = _bench.OpenEstablished(peer);
            var (outbound, _) = _bench.Open(peer, outbound: true);
            var outputs = _bench.Frame(outbound, Hello());
            var smaller = TestRecords.Alice.Id.CompareTo(new WeightSwarm.Simulation.World.SimKey(7, peer).Id) < 0;
            Assert.NotNull(GetCloseReason(outputs, smaller ? inbound : outbound));
            Assert.Null(GetCloseReason(outputs, smaller ? outbound : inbound));
        }
    }

    /// <summary>
    /// Streams from a node that runs elsewhere with the same key must not lock this peer out permanently.
    /// </summary>
    [Fact]
    public void Handshake_InBothDirectionsFarApart_KeepsTheLaterStream()
    {
        foreach (var peer in Enumerable.Range(2, 6))
        {
            var outbound = _bench.OpenEstablished(peer, outbound: true);
            _bench.Wait(20_000);
            var (inbound, _) = _bench.Open(peer);
            var outputs = _bench.Frame(inbound, Hello());
            Assert.NotNull(GetCloseReason(outputs, outbound));
            Assert.Null(GetCloseReason(outputs, inbound));
        }
    }

    [Fact]
    public void Handshake_TwiceInOneDirection_KeepsTheLaterStream()
    {
        var first = _bench.OpenEstablished(2);
        var (second, _) = _bench.Open(2);
        Assert.NotNull(GetCloseReason(_bench.Frame(second, Hello()), first));
        Assert.Single(_bench.Core.Peers);
    }

    [Fact]
    public void Ping_IsAnsweredWithItsNonce()
    {
        var session = _bench.OpenEstablished(2);
        var pong = GetFramesTo(_bench.Frame(session, new V1.Frame { Ping = new V1.Ping { Nonce = 42 } }), session);
        Assert.Equal(42UL, Assert.Single(pong).Pong.Nonce);
    }

    [Fact]
    public void Silence_ForThreeProbes_ClosesTheStream()
    {
        var session = _bench.OpenEstablished(2);
        Assert.Null(GetCloseReason(_bench.Ticks(3_000), session));
        Assert.Equal("silent", GetCloseReason(_bench.Ticks(100), session));
    }

    [Fact]
    public void NeighbourRequest_BeyondTwelve_IsDeclinedUnlessUrgent()
    {
        foreach (var peer in Enumerable.Range(2, 12)) _bench.OpenLink(peer);
        Assert.Equal(12, _bench.Core.Peers.Count(p => p.Active));
        var request = new V1.Frame { Neighbour = new V1.Neighbour { Active = true } };
        var declined = _bench.OpenEstablished(20);
        Assert.False(Assert.Single(GetFramesTo(_bench.Frame(declined, request), declined)).Neighbour.Active);
        var urgent = _bench.OpenEstablished(21);
        request.Neighbour.Urgent = true;
        Assert.True(GetFramesTo(_bench.Frame(urgent, request), urgent)[0].Neighbour.Active);
        Assert.Equal(13, _bench.Core.Peers.Count(p => p.Active));
    }

    [Fact]
    public void NeighbourRequest_Declined_IsSentToAnotherPeer()
    {
        // The node asks six peers and all decline, so it must ask others.
        foreach (var peer in Enumerable.Range(2, 6))
            _bench.Frame(_bench.OpenEstablished(peer), new V1.Frame { Neighbour = new V1.Neighbour() });
        var (session, _) = _bench.Open(20);
        Assert.Contains(GetFramesTo(_bench.Frame(session, Hello()), session), f => f.Neighbour is { Active: true });
    }

    [Fact]
    public void Bootstrap_IsDialledOnceAndNotAgainWhileConnected()
    {
        _bench.Handle(new CoreInput.BootstrapRequested([GetPeerAddress(2)]));
        Assert.Equal(GetPeerAddress(2), Assert.Single(_bench.Ticks(100).OfType<CoreOutput.DialPeerRequest>()).Address);
        var session = _bench.OpenEstablished(2, outbound: true);
        for (var second = 0; second < 10; second++)
        {
            Assert.Empty(_bench.Ticks(1_000).OfType<CoreOutput.DialPeerRequest>());
            _bench.Frame(session, new V1.Frame { Ping = new V1.Ping() });
        }
        _bench.Handle(new CoreInput.SessionClosed(session));
        Assert.Single(_bench.Ticks(100).OfType<CoreOutput.DialPeerRequest>());
    }

    [Fact]
    public void FailedDial_IsRetriedWithBackoff()
    {
        _bench.Handle(new CoreInput.BootstrapRequested([GetPeerAddress(2)]));
        List<long> waits = [];
        for (var attempt = 0; attempt < 7; attempt++)
        {
            var start = _bench.Now.MonotonicMs;
            while (!_bench.Ticks(100).OfType<CoreOutput.DialPeerRequest>().Any())
                Assert.True(_bench.Now.MonotonicMs - start < 60_000, $"no dial within a minute, attempt {attempt}");
            waits.Add(_bench.Now.MonotonicMs - start);
            _bench.Handle(new CoreInput.DialFailed(GetPeerAddress(2)));
        }
        long[] maxWaits = [100, 500, 1_000, 2_000, 4_000, 8_000, 8_000];
        Assert.All(waits.Zip(maxWaits), wait => Assert.InRange(wait.First, wait.Second / 2, wait.Second));
        // Jitter: some waits fall strictly inside their ranges.
        Assert.Contains(waits.Zip(maxWaits), wait => wait.First < wait.Second && wait.First > wait.Second / 2);
    }

    [Fact]
    public void DiscoveredAddress_IsDialledTwiceThenForgotten()
    {
        _bench.Handle(new CoreInput.AddressesDiscovered([GetPeerAddress(2)]));
        Assert.Equal(2, CountFailedDials(120));
        // An address that is discovered again is retried.
        _bench.Handle(new CoreInput.AddressesDiscovered([GetPeerAddress(2)]));
        Assert.Equal(2, CountFailedDials(120));
    }

    [Fact]
    public void DiscoveredAddresses_AreCapped()
    {
        _bench.Handle(new CoreInput.AddressesDiscovered([.. Enumerable.Range(2, 200).Select(GetPeerAddress)]));
        Assert.Equal(2 * 32, CountFailedDials(600));
    }

    [Fact]
    public void DiscoveredAddress_ReachedOnce_IsKept()
    {
        _bench.Handle(new CoreInput.AddressesDiscovered([GetPeerAddress(2)]));
        Assert.Single(_bench.Ticks(100).OfType<CoreOutput.DialPeerRequest>());
        _bench.Handle(new CoreInput.SessionClosed(_bench.OpenEstablished(2, outbound: true)));
        Assert.True(CountFailedDials(120) > 5);
    }

    [Fact]
    public void FailedDialBack_MarksNodeBehindNat_UntilOneSucceeds()
    {
        SessionId first = ConnectOutbound(2), second = ConnectOutbound(3);
        Assert.False(_bench.Core.IsBehindNat);
        _bench.Frame(first, Reached(false));
        Assert.True(_bench.Core.IsBehindNat);
        _bench.Frame(second, Reached(true));
        _bench.Frame(first, Reached(false));
        Assert.False(_bench.Core.IsBehindNat);
    }

    [Fact]
    public void DialBackResult_FromInboundPeer_IsIgnored()
    {
        _bench.Frame(_bench.OpenEstablished(2), Reached(false));
        Assert.False(_bench.Core.IsBehindNat);
    }

    private SessionId ConnectOutbound(int peer) => _bench.OpenEstablished(peer, outbound: true);

    private static V1.Frame Reached(bool dialled) => new() { Reached = new V1.Reached { Dialled = dialled } };

    private int CountFailedDials(int seconds)
    {
        var count = 0;
        for (var tick = 0; tick < seconds * 10; tick++)
            foreach (var dial in _bench.Ticks(100).OfType<CoreOutput.DialPeerRequest>())
            {
                count++;
                _bench.Handle(new CoreInput.DialFailed(dial.Address));
            }
        return count;
    }
}
