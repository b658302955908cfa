using System.Net;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Networking.Gossip;

public sealed class GossipAdmissionControlTests : IDisposable
{
    private static readonly IPAddress _public = IPAddress.Parse("203.0.113.7");
    private static readonly IPAddress _other = IPAddress.Parse("198.51.100.1");

    private readonly GossipAdmissionControl _gate;
    private readonly Clock _clock;

    public GossipAdmissionControlTests()
    {
        _clock = new Clock(new FakeTimeProvider());
        _gate = new GossipAdmissionControl(_clock) { MaxConnections = 512 };
    }

    public void Dispose() => _gate.Dispose();

    private PeerBan CreateBan(IPAddress remote) =>
        new(NodeId.FromPublicKey("peer"u8), remote, _clock.Now.MonotonicMs + 60_000, 1, "why");

    [Fact]
    public void TryEnter_RejectsOnlyBannedAddress()
    {
        _gate.AddBan(CreateBan(_public));
        Assert.False(_gate.TryEnter(_public));
        Assert.True(_gate.IsBanned(_public));
        Assert.True(_gate.IsBanned(NodeId.FromPublicKey("peer"u8)));
        Assert.True(_gate.TryEnter(_other));
    }

    [Fact]
    public void TryEnter_OnLoopback_IgnoresAddressBan()
    {
        _gate.AddBan(CreateBan(IPAddress.Loopback));
        Assert.True(_gate.TryEnter(IPAddress.Loopback));
        Assert.True(_gate.IsBanned(NodeId.FromPublicKey("peer"u8)));
    }

    [Fact]
    public void TryEnter_IsRateLimitedPerAddress()
    {
        var entered = 0;
        for (; _gate.TryEnter(_public); entered++) _gate.Leave(_public);
        Assert.Equal(32, entered);
        Assert.True(_gate.TryEnter(_other));
    }

    [Fact]
    public void TryEnter_LimitsConcurrencyPerHostAndInTotal()
    {
        Assert.Equal(16, Enumerable.Range(0, 20).Count(_ => _gate.TryEnter(_public)));
        var hosts = Enumerable.Range(0, 1_000).Select(i => new IPAddress([198, 51, (byte)(i >> 8), (byte)i]))
            .Count(_gate.TryEnter);
        Assert.Equal(512 - 16, hosts);
        _gate.Leave(_public);
        Assert.True(_gate.TryEnter(_other));
    }

    [Fact]
    public void GetHostKey_GroupsAddressesOfOneIPv6Host()
    {
        Assert.Equal(
            GossipAdmissionControl.GetHostKey(IPAddress.Parse("2001:db8::1")),
            GossipAdmissionControl.GetHostKey(IPAddress.Parse("2001:db8::2:3:4:5")));
        Assert.Equal(_public, GossipAdmissionControl.GetHostKey(IPAddress.Parse("::ffff:203.0.113.7")));
        Assert.Equal(IPAddress.IPv6Loopback, GossipAdmissionControl.GetHostKey(IPAddress.IPv6Loopback));
    }
}
