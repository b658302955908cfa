using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Dialling;

/// <summary>
/// Chooses which peers to dial: first this node's monitors, then potential neighbours. All incoming links might belong
/// to one attacker, so at least two links go to trusted nodes that this node chose itself. In order of preference,
/// these are the previous run's anchors, other peers reached in that run, and any node not on probation. Where
/// possible, no two neighbours share a wide address range.
/// </summary>
internal sealed class Dialler(
    Sessions sessions, Addresses addresses, AdmissionControl admission, Overlay overlay, IMembers members,
    RecordSet records, SplitMix64 random)
{
    private const int MaxDials = 4;

    /// <summary>The monitor list and closed-stream count at the last time when all monitors were connected.</summary>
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

    /// <summary>Whether another dial can be started.</summary>
    public bool HasRoom => addresses.Dialling < MaxDials;

    /// <summary>Dials a node at its first eligible address; returns false if there is none.</summary>
    public bool Dial(NodeId peer, Instant now)
    {
        var known = addresses.Of(peer);
        if (known.Any(a => a.Dialling) || known.FirstOrDefault(a => MayDial(a, now)) is not { } address) return false;
        addresses.Dial(address);
        return true;
    }

    /// <summary>Returns the monotonic time of the next possible dial.</summary>
    public long NextDueMs(Instant now)
    {
        // All dial slots are busy, and their results will wake the core.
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

    /// <summary>Whether any of this node's monitors is not connected.</summary>
    private bool LacksMonitors()
    {
        var monitors = members.OwnMonitors;
        if (ReferenceEquals(monitors, _linked.Monitors) && sessions.Closed == _linked.Closed) return false;
        if (monitors.Any(m => sessions.With(m) is null)) return true;
        _linked = (monitors, sessions.Closed);
        return false;
    }

    /// <summary>Chooses the next address to dial for a neighbour; null if there is none.</summary>
    private Address? Choose(Instant now)
    {
        // Do not consume random numbers when no address is eligible, so that an extra tick has no effect.
        if (!Array.Exists(addresses.All, a => IsFree(a, now))) return null;
        if (overlay.WantsAnyNeighbours && ChooseBesideDeadPeers(now) is { } other) return other;
        var networks = LinkedNetworks();
        if (overlay.LacksOwnChoice && ChooseTrusted(networks, now) is { } trusted) return trusted;
        if (!overlay.WantsAnyNeighbours) return null;
        return addresses.Draw(a => IsFree(a, now) && !IsNear(a, networks)) ?? addresses.Draw(a => IsFree(a, now))
            ?? ChooseOutsideBook(now);
    }

    /// <summary>
    /// An address that collides with another is left out of the book, but may be the only one that works. One from an
    /// untrusted source is tried only while there is no connection, so the book still limits eclipse attacks.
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

    /// <summary>
    /// A node on probation is not trusted, even if a previous run reached it, unless it is an anchor.
    /// </summary>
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
