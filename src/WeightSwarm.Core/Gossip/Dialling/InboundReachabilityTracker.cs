using System.Net;
using System.Net.Sockets;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip.Dialling;

/// <summary>
/// This node's reachability over IPv4 or IPv6: its address as last reported by a peer (null before any report), whether
/// a peer has dialled it successfully, and whether a peer has failed to.
/// </summary>
internal readonly record struct AddressFamilyReachability(IPAddress? ObservedAddress, bool Reached, bool Unreached)
{
    /// <summary>Whether peers have tried to dial this node and all have failed.</summary>
    public bool IsBehindNat => Unreached && !Reached;
}

/// <summary>
/// Determines whether this node can be dialled, and at which address peers see it. Each peer that it dials attempts one
/// dial-back per stream and reports the result, as in libp2p's AutoNAT. One success outweighs any number of failures,
/// so a lying peer cannot override an honest one. IPv4 and IPv6 are evaluated separately, because a node behind NAT for
/// IPv4 may be reachable over IPv6.
/// </summary>
internal sealed class InboundReachabilityTracker(GossipSessionTable sessions, CoreOutbox outbox)
{
    private const int MaxLanAddresses = 16;

    private long _portSinceMs = long.MinValue;

    /// <summary>The private addresses at which peers on a LAN or VPN have seen this node, oldest first.</summary>
    public ImmutableArray<IPAddress> LanAddresses { get; private set; } = [];

    /// <summary>
    /// The private address at which a peer on the internet claims to see this node; null if none does. It is really the
    /// address of a proxy in front of that peer, as in some container setups.
    /// </summary>
    public IPAddress? ProxyAddress { get; private set; }

    public AddressFamilyReachability IPv4 { get; private set; }

    public AddressFamilyReachability IPv6 { get; private set; }

    /// <summary>Whether peers have tried to dial this node and all have failed, in both address families.</summary>
    public bool IsBehindNat => (IPv4.Unreached || IPv6.Unreached) && !IPv4.Reached && !IPv6.Reached;

    public AddressFamilyReachability GetForFamily(IPAddress address) => IsIPv6(address) ? IPv6 : IPv4;

    /// <summary>Records the address at which a peer sees this node. A new one resets its reachability.</summary>
    public void OnAddressObserved(GossipSession session, IPAddress address)
    {
        session.MayBeProxied = !session.Outbound && IpAddressPrefix.IsPublic(address)
            && (!IpAddressPrefix.IsPublic(session.Remote.Address) || session.Remote.Address.Equals(address));
        if (!IpAddressPrefix.IsPublic(address))
        {
            if (session.Outbound && IpAddressPrefix.IsPublic(session.Remote.Address))
            {
                ProxyAddress = address;
                return;
            }
            if (!LanAddresses.Contains(address))
                LanAddresses = [.. LanAddresses.TakeLast(MaxLanAddresses - 1), address];
        }
        if (!IsOnLan(address) && !address.Equals(GetForFamily(address).ObservedAddress))
            Set(address, new AddressFamilyReachability(address, false, false));
    }

    /// <summary>Discards reachability results, even pending ones, when the external IPv4 port changes.</summary>
    public void OnPortChanged(Instant now) =>
        (_portSinceMs, IPv4) = (now.MonotonicMs, IPv4 with { Reached = false, Unreached = false });

    /// <summary>
    /// Handles a completed handshake. If the peer opened the connection, records that this node is reachable, and
    /// requests a connection back to test whether the peer is too.
    /// </summary>
    public void OnHandshakeCompleted(GossipSession session, V1.Hello hello)
    {
        // There is no NAT on loopback.
        var remote = session.Remote.Address;
        if (session.Outbound || IPAddress.IsLoopback(remote)) return;
        if (!IsOnLan(remote)) Set(remote, GetForFamily(remote) with { Reached = true });
        if (hello.GossipPort is 0 or > 65535) return;
        outbox.Add(
            new CoreOutput.DialBackRequest(session.Id, session.Peer, new IPEndPoint(remote, (int)hello.GossipPort)));
    }

    public void OnDialBackEnded(CoreInput.DialBackEnded input)
    {
        if (sessions.Find(input.Session) is null) return;
        outbox.Send(input.Session, new V1.Frame { Reached = new V1.Reached { Dialled = input.Succeeded } });
    }

    public void OnReached(GossipSession session, V1.Reached reached)
    {
        var isOld = !IsIPv6(session.Remote.Address) && session.OpenedMs < _portSinceMs;
        if (!session.Outbound || isOld || IsOnLan(session.Remote.Address)) return;
        var (address, state) = (session.Remote.Address, GetForFamily(session.Remote.Address));
        Set(address, reached.Dialled ? state with { Reached = true } : state with { Unreached = true });
    }

    private void Set(IPAddress address, AddressFamilyReachability state)
    {
        if (IsIPv6(address)) IPv6 = state;
        else IPv4 = state;
    }

    /// <summary>
    /// Whether a peer's address is private while this node has a public one. A test connection from such a LAN peer
    /// does not show whether this node is reachable from the internet.
    /// </summary>
    private bool IsOnLan(IPAddress address) =>
        GetForFamily(address).ObservedAddress is { } seen && IpAddressPrefix.IsPublic(seen)
        && !IpAddressPrefix.IsPublic(address);

    private static bool IsIPv6(IPAddress address) => address.AddressFamily == AddressFamily.InterNetworkV6;
}
