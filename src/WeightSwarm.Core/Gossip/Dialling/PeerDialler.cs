using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Dialling;

/// <summary>
/// Chooses which peers to dial: first the nodes that monitor this node, then candidates for gossip neighbours. An
/// attacker could open every incoming connection, so this node dials at least two neighbours itself, preferring the
/// highest <see cref="PeerTrustLevel"/>. Where possible, no two neighbours share an IPv4 /16 or IPv6 /32.
/// </summary>
internal sealed class PeerDialler(
    GossipSessionTable sessions, PeerAddressDirectory addresses, PeerAdmissionControl admission,
    GossipNeighbourManager neighbours, IMembershipQueries members, GossipRecordSet records)
{
    private const int MaxDials = 4;

    /// <summary>This node's monitors and the count of closed streams, when all monitors were last connected.</summary>
    private (IReadOnlyList<NodeId>? Monitors, int Closed) _linked;

    public void Update(Instant now)
    {
        var freeSlots = MaxDials - addresses.PendingDials;
        if (freeSlots > 0 && HasUnconnectedMonitor())
            foreach (var peer in members.OwnMonitors)
                if (freeSlots > 0 && sessions.FindByPeer(peer) is null && Dial(peer, now))
                    freeSlots--;
        if (!neighbours.WantsNeighbours) return;
        for (; freeSlots > 0 && Choose(now) is { } address; freeSlots--) addresses.Dial(address);
    }

    public bool HasFreeSlot => addresses.PendingDials < MaxDials;

    /// <summary>Whether a node is not connected and has a known address. This node's own are never listed.</summary>
    public bool IsCandidate(NodeId peer) => sessions.FindByPeer(peer) is null && addresses.GetAddresses(peer).Count > 0;

    /// <summary>Dials a node at its first eligible address; returns false if there is none.</summary>
    public bool Dial(NodeId peer, Instant now)
    {
        var known = addresses.GetAddresses(peer);
        if (known.Any(a => a.Dialling) || known.FirstOrDefault(a => MayDial(a, now)) is not { } address) return false;
        addresses.Dial(address);
        return true;
    }

    /// <summary>Dials a known address unless its node is connected, ignoring backoff and the dial limit.</summary>
    public void DialNow(IPEndPoint endPoint, Instant now)
    {
        if (addresses.Find(endPoint) is not { } address) return;
        address.ResetBackoff();
        if (IsEligible(address, now)) addresses.Dial(address);
    }

    /// <summary>Returns the monotonic time of the next possible dial.</summary>
    public long GetNextDueMs(Instant now)
    {
        // All dial slots are busy, and their results will trigger a tick.
        if (!HasFreeSlot) return long.MaxValue;
        var due = long.MaxValue;
        var wantsAny = neighbours.WantsAnyNeighbours;
        if (wantsAny || neighbours.NeedsTrustedOutbound)
            foreach (var address in addresses.All)
                if (wantsAny || addresses.GetTrust(address) != PeerTrustLevel.None)
                    due = Math.Min(due, GetDueMs(address, now));
        if (!HasUnconnectedMonitor()) return due;
        foreach (var peer in members.OwnMonitors)
            if (sessions.FindByPeer(peer) is null)
                foreach (var address in addresses.GetAddresses(peer))
                    due = Math.Min(due, GetDueMs(address, now));
        return due;
    }

    private long GetDueMs(PeerAddress address, Instant now) =>
        address.Dialling || IsConnected(address) ? long.MaxValue
        : IsBlocked(address, now) ? now.MonotonicMs + records.Timings.ProbeMs : address.NotBeforeMs;

    private bool HasUnconnectedMonitor()
    {
        var monitors = members.OwnMonitors;
        if (ReferenceEquals(monitors, _linked.Monitors) && sessions.ClosedCount == _linked.Closed) return false;
        if (monitors.Any(m => sessions.FindByPeer(m) is null)) return true;
        _linked = (monitors, sessions.ClosedCount);
        return false;
    }

    /// <summary>Chooses the address of a potential gossip neighbour; null if there is none.</summary>
    private PeerAddress? Choose(Instant now)
    {
        // Do not consume random numbers when no address is eligible, so that an extra tick has no effect.
        if (!Array.Exists(addresses.All, a => IsEligible(a, now))) return null;
        if (neighbours.WantsAnyNeighbours && ChooseNewlyLearnt(now) is { } other) return other;
        var networks = GetLinkedRanges();
        if (neighbours.NeedsTrustedOutbound
            && addresses.DrawMostTrusted(a => IsEligible(a, now), a => !SharesRange(a, networks)) is { } trusted)
            return trusted;
        if (!neighbours.WantsAnyNeighbours) return null;
        return addresses.Draw(a => IsEligible(a, now) && !SharesRange(a, networks))
            ?? addresses.Draw(a => IsEligible(a, now))
            ?? ChooseOutsideBook(now);
    }

    /// <summary>
    /// Chooses an address that did not fit in the address book, as a last resort. To limit eclipse attacks, untrusted
    /// addresses are tried only while this node has no connections.
    /// </summary>
    private PeerAddress? ChooseOutsideBook(Instant now) => addresses.All
        .Where(a => a.Place is null && (a.Invited || sessions.Count == 0) && IsEligible(a, now))
        .MinBy(a => a.NotBeforeMs);

    /// <summary>
    /// Reserves the last dial slot for a newly learnt address while saved addresses keep failing. After years offline,
    /// most saved addresses are dead and would crowd out those from invites or the DHT.
    /// </summary>
    private PeerAddress? ChooseNewlyLearnt(Instant now)
    {
        if (addresses.PendingDials < MaxDials - 1) return null;
        var earlier = Array.FindAll(addresses.All, a => a.Trust >= PeerTrustLevel.Reached);
        if (earlier.Count(a => a.Dialling) < MaxDials - 1 || earlier.Count(a => a.Failures > 0) < MaxDials) return null;
        return addresses.All.Where(a => a.Trust < PeerTrustLevel.Reached && IsEligible(a, now))
            .MinBy(a => (a.NotBeforeMs, -a.KnownMs));
    }

    private bool IsEligible(PeerAddress address, Instant now) => !address.Dialling && MayDial(address, now);

    private bool MayDial(PeerAddress address, Instant now) =>
        address.NotBeforeMs <= now.MonotonicMs && !IsConnected(address) && !IsBlocked(address, now);

    private bool IsConnected(PeerAddress address) => address.Peer is { } peer && sessions.CountStreams(peer) > 0;

    private bool IsBlocked(PeerAddress address, Instant now) =>
        admission.IsBlocked(address.Peer, address.EndPoint.Address, now);

    private static bool SharesRange(PeerAddress address, SortedSet<IpAddressPrefix> networks) =>
        IpAddressPrefix.GetWideRange(address.EndPoint.Address) is { } wide && networks.Contains(wide);

    private SortedSet<IpAddressPrefix> GetLinkedRanges() => [.. sessions.All.Where(s => s.WeWantLink)
        .Select(s => IpAddressPrefix.GetWideRange(s.Remote.Address)).OfType<IpAddressPrefix>()];
}
