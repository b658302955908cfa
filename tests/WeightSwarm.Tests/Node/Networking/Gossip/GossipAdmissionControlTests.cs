using System.Net;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Networking.Gossip;

public sealed class GossipAdmissionControlTests : IDisposable
{
    private static readonly IPAddress _public = IPAddress.Parse("203.0.113.7");
    private static readonly IPAddress _other = IPAddress.Parse("198.51.100.1");

    private readonly GossipAdmissionControl _admission;
    private readonly Clock _clock;

    public GossipAdmissionControlTests()
    {
        _clock = new Clock(new FakeTimeProvider());
        _admission = new GossipAdmissionControl(_clock) { MaxConnections = 512 };
    }

    public void Dispose() => _admission.Dispose();

    private PeerBan CreateBan(IPAddress remote) =>
        new(NodeId.FromPublicKey("peer"u8), remote, _clock.Now.MonotonicMs + 60_000, 1, "why");

    [Fact]
    public void TryEnter_RejectsOnlyBannedAddress()
    {
        _admission.AddBan(CreateBan(_public));
        Assert.False(_admission.TryEnter(_public));
        Assert.True(_admission.IsBanned(_public));
        Assert.True(_admission.IsBanned(NodeId.FromPublicKey("peer"u8)));
        Assert.True(_admission.TryEnter(_other));
    }

    [Fact]
    public void TryEnter_OnLoopback_IgnoresAddressBan()
    {
        _admission.AddBan(CreateBan(IPAddress.Loopback));
        Assert.True(_admission.TryEnter(IPAddress.Loopback));
        Assert.True(_admission.IsBanned(NodeId.FromPublicKey("peer"u8)));
    }

    [Fact]
    public void TryEnter_IsRateLimitedPerAddress()
    {
        var entered = 0;
        for (; _admission.TryEnter(_public); entered++) _admission.Leave(_public);
        Assert.Equal(32, entered);
        Assert.True(_admission.TryEnter(_other));
    }

    [Fact]
    public void TryEnter_LimitsConcurrencyPerHostAndInTotal()
    {
        Assert.Equal(16, Enumerable.Range(0, 20).Count(_ => _admission.TryEnter(_public)));
        var hosts = Enumerable.Range(0, 1_000).Select(i => new IPAddress([198, 51, (byte)(i >> 8), (byte)i]))
            .Count(_admission.TryEnter);
        Assert.Equal(512 - 16, hosts);
        _admission.Leave(_public);
        Assert.True(_admission.TryEnter(_other));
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
