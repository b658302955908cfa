using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Dialling;

/// <summary>
/// Whom this node dials: its own monitors, then those whom it would have as neighbours. Links that others opened may
/// all be one owner's, so two at least are to nodes that this node chose itself among those it relies on: its oldest
/// neighbours of the last run, then others that answered then, then any that is not on probation. No two neighbours are
/// in one wide network where there is a choice.
/// </summary>
internal sealed class Dialler(
    Sessions sessions, Addresses addresses, AdmissionControl admission, Overlay overlay, IMembers members,
    RecordSet records, SplitMix64 random)
{
    private const int MaxDials = 4;

    /// <summary>This node's monitors, if it had a stream to each when so many streams had been closed.</summary>
    private (IReadOnlyList<NodeId>? Monitors, int Closed) _linked;

    public void Update(Instant now)
    {
        var room = MaxDials - addresses.Dialling;
        if (room > 0 && LacksMonitors())
            foreach (var peer in members.OwnMonitors)
                if (room > 0 && sessions.With(peer) is null && Dial(peer, now))
                    room--;
        if (!overlay.WantsNeighbours) return;
        for (; room > 0 && Choose(now) is { } address; room--) addresses.Dial(address);
    }

    /// <summary>Whether more dials may be under way.</summary>
    public bool HasRoom => addresses.Dialling < MaxDials;

    /// <summary>Dials a node at the first of its addresses that may be dialled; false for none.</summary>
    public bool Dial(NodeId peer, Instant now)
    {
        var known = addresses.Of(peer);
        if (known.Any(a => a.Dialling) || known.FirstOrDefault(a => MayDial(a, now)) is not { } address) return false;
        addresses.Dial(address);
        return true;
    }

    /// <summary>When (monotonic) somebody may be dialled next.</summary>
    public long NextDueMs(Instant now)
    {
        // While dials are under way, what comes of them wakes the core.
        if (!HasRoom) return long.MaxValue;
        var due = long.MaxValue;
        var wantsAny = overlay.WantsAnyNeighbours;
        if (wantsAny || overlay.LacksOwnChoice)
            foreach (var address in addresses.All)
                if (wantsAny || TrustIn(address) != Trust.None)
                    due = Math.Min(due, DueMs(address, now));
        if (!LacksMonitors()) return due;
        foreach (var peer in members.OwnMonitors)
            if (sessions.With(peer) is null)
                foreach (var address in addresses.Of(peer))
                    due = Math.Min(due, DueMs(address, now));
        return due;
    }

    private long DueMs(Address address, Instant now) =>
        address.Dialling || IsConnected(address) ? long.MaxValue
        : IsRefused(address, now) ? now.MonotonicMs + records.Pace.ProbeMs : address.NotBeforeMs;

    /// <summary>Whether a monitor of this node is still to be dialled.</summary>
    private bool LacksMonitors()
    {
        var monitors = members.OwnMonitors;
        if (ReferenceEquals(monitors, _linked.Monitors) && sessions.Closed == _linked.Closed) return false;
        if (monitors.Any(m => sessions.With(m) is null)) return true;
        _linked = (monitors, sessions.Closed);
        return false;
    }

    /// <summary>The next address to dial for a neighbour, or null.</summary>
    private Address? Choose(Instant now)
    {
        // A draw that can find nothing must not use up the randomness of one that can: a tick too many changes nothing.
        if (!Array.Exists(addresses.All, a => IsFree(a, now))) return null;
        if (overlay.WantsAnyNeighbours && ChooseBesideDeadPeers(now) is { } other) return other;
        var networks = LinkedNetworks();
        if (overlay.LacksOwnChoice && ChooseTrusted(networks, now) is { } trusted) return trusted;
        if (!overlay.WantsAnyNeighbours) return null;
        return addresses.Draw(a => IsFree(a, now) && !IsNear(a, networks)) ?? addresses.Draw(a => IsFree(a, now))
            ?? ChooseOutsideBook(now);
    }

    /// <summary>
    /// An address that collides with another is left out of the book, but may be the only one that works. One that a
    /// stranger named is tried only while there is no connection, so that the book still limits eclipse attacks.
    /// </summary>
    private Address? ChooseOutsideBook(Instant now) => addresses.All
        .Where(a => a.Place is null && (a.Invited || sessions.Count == 0) && IsFree(a, now)).MinBy(a => a.NotBeforeMs);

    /// <summary>
    /// Reserves the last dial slot for other addresses once peers of earlier runs fail. After years most of those are
    /// dead, and their timeouts would fill every slot ahead of a new invite or an address from the DHT.
    /// </summary>
    private Address? ChooseBesideDeadPeers(Instant now)
    {
        if (addresses.Dialling < MaxDials - 1) return null;
        var earlier = Array.FindAll(addresses.All, a => a.Trust >= Trust.Reached);
        if (earlier.Count(a => a.Dialling) < MaxDials - 1 || earlier.Count(a => a.Failures > 0) < MaxDials) return null;
        return addresses.All.Where(a => a.Trust < Trust.Reached && IsFree(a, now))
            .MinBy(a => (a.NotBeforeMs, -a.KnownMs));
    }

    private Address? ChooseTrusted(SortedSet<AddressGroup> networks, Instant now)
    {
        List<Address> best = [];
        var highest = (Trust.None, false);
        foreach (var address in addresses.All)
        {
            var trust = TrustIn(address);
            if (trust == Trust.None || !IsFree(address, now)) continue;
            var worth = (trust, !IsNear(address, networks));
            if (worth.CompareTo(highest) > 0) (highest, best) = (worth, []);
            if (worth == highest) best.Add(address);
        }
        return best.Count == 0 ? null : best[(int)random.Below(best.Count)];
    }

    /// <summary>Who is on probation is not relied on, whatever he was to an earlier run.</summary>
    private Trust TrustIn(Address address) =>
        address.Trust == Trust.Anchor ? Trust.Anchor
        : address.Peer is not { } peer || members.IsYoung(peer) ? Trust.None
        : address.Trust > Trust.Known ? address.Trust : Trust.Known;

    private bool IsFree(Address address, Instant now) => !address.Dialling && MayDial(address, now);

    private bool MayDial(Address address, Instant now) =>
        address.NotBeforeMs <= now.MonotonicMs && !IsConnected(address) && !IsRefused(address, now);

    private bool IsConnected(Address address) => address.Peer is { } peer && sessions.CountOf(peer) > 0;

    private bool IsRefused(Address address, Instant now) =>
        admission.IsRefused(address.Peer, address.EndPoint.Address, now);

    private static bool IsNear(Address address, SortedSet<AddressGroup> networks) =>
        AddressGroup.WideOf(address.EndPoint.Address) is { } wide && networks.Contains(wide);

    private SortedSet<AddressGroup> LinkedNetworks()
    {
        SortedSet<AddressGroup> networks = [];
        foreach (var session in sessions.All)
            if (session.WeAskedActive && AddressGroup.WideOf(session.Remote.Address) is { } wide)
                networks.Add(wide);
        return networks;
    }
}
