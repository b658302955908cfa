using System.Net;
using System.Net.Sockets;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip.Dialling;

/// <summary>How peers see this node over one family of addresses, IPv4 or IPv6.</summary>
/// <param name="Seen">Its address as the last peer saw it; null before any has.</param>
/// <param name="Reached">A peer has dialled it.</param>
/// <param name="Unreached">A peer has tried, and did not come through.</param>
internal readonly record struct Way(IPAddress? Seen, bool Reached, bool Unreached)
{
    /// <summary>Peers have tried to dial this node, and none came through.</summary>
    public bool IsHidden => Unreached && !Reached;
}

/// <summary>
/// Whether this node can be dialled, and where peers see it. A peer that it dials tries the way back, once on each
/// stream, and says how that went (as libp2p's AutoNAT does). One that came through outweighs all that did not: a liar
/// can hide nobody for whom a single honest peer speaks. A router may hide a node over IPv4 that everybody can dial
/// over IPv6, so each is judged by itself.
/// </summary>
internal sealed class Reachability(Sessions sessions, Outbox outbox)
{
    private long _portSinceMs = long.MinValue;

    /// <summary>Over IPv4.</summary>
    public Way IPv4 { get; private set; }

    /// <summary>Over IPv6.</summary>
    public Way IPv6 { get; private set; }

    /// <summary>Peers have tried to dial this node, and none came through, over whatever.</summary>
    public bool IsHidden => (IPv4.Unreached || IPv6.Unreached) && !IPv4.Reached && !IPv6.Reached;

    /// <summary>How peers see it over the family of an address.</summary>
    public Way Of(IPAddress address) => IsIPv6(address) ? IPv6 : IPv4;

    /// <summary>A peer says under which address it sees this node. With another one, what was tried before counts no
    /// more.</summary>
    public void SeenAt(IPAddress address)
    {
        if (!IsAtHome(address) && !address.Equals(Of(address).Seen)) Set(address, new Way(address, false, false));
    }

    /// <summary>Peers can dial this node at another port over IPv4 from now on: what was tried before, and is tried on
    /// the streams that are open, counts no more.</summary>
    public void PortChanged(Instant now) =>
        (_portSinceMs, IPv4) = (now.MonotonicMs, IPv4 with { Reached = false, Unreached = false });

    /// <summary>A peer greeted. If it dialled, this node can be reached, and tries the way back.</summary>
    public void Greeted(Session session, V1.Hello hello)
    {
        // On loopback there is no router to be behind.
        var remote = session.Remote.Address;
        if (session.Outbound || IPAddress.IsLoopback(remote)) return;
        if (!IsAtHome(remote)) Set(remote, Of(remote) with { Reached = true });
        if (hello.GossipPort is 0 or > 65535) return;
        outbox.Add(new CoreOutput.Knock(session.Id, session.Peer, new IPEndPoint(remote, (int)hello.GossipPort)));
    }

    /// <summary>The peer was dialled back.</summary>
    public void Knocked(CoreInput.Knocked input)
    {
        if (sessions.Find(input.Session) is null) return;
        outbox.Send(input.Session, new V1.Frame { Reached = new V1.Reached { Dialled = input.Answered } });
    }

    /// <summary>A peer tells whether it could dial this node.</summary>
    public void OnReached(Session session, V1.Reached reached)
    {
        var isOld = !IsIPv6(session.Remote.Address) && session.OpenedMs < _portSinceMs;
        if (!session.Outbound || isOld || IsAtHome(session.Remote.Address)) return;
        var (address, way) = (session.Remote.Address, Of(session.Remote.Address));
        Set(address, reached.Dialled ? way with { Reached = true } : way with { Unreached = true });
    }

    private void Set(IPAddress address, Way way)
    {
        if (IsIPv6(address)) IPv6 = way;
        else IPv4 = way;
    }

    /// <summary>The private address of a home that others see from outside: what goes on within tells nothing of
    /// them.</summary>
    private bool IsAtHome(IPAddress address) =>
        Of(address).Seen is { } seen && AddressGroup.HostOf(seen) is not null && AddressGroup.HostOf(address) is null;

    private static bool IsIPv6(IPAddress address) => address.AddressFamily == AddressFamily.InterNetworkV6;
}
