using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Remembers the members with which this node has shared a home, until an owner separates them. Since nothing here
/// expires, it accepts no evidence that a single other member could invent. See docs/internals/locations.md.
/// </summary>
internal sealed class HousemateTracker(SwarmComponents parts)
{
    private readonly SortedDictionary<NodeId, Housemate> _mates = [];
    private readonly SortedDictionary<NodeId, List<IPEndPoint>> _probes = [];

    /// <summary>The gossip port on which this node listens on its LAN; 0 if it has no LAN.</summary>
    public int LanPort { get; set; }

    /// <summary>This node's own addresses on its LANs.</summary>
    public ImmutableArray<LanAddress> LanAddresses { get; set; } = [];

    /// <summary>The LAN addresses at which to look for the members that declare this node's public address.</summary>
    public IReadOnlyDictionary<NodeId, List<IPEndPoint>> Probes => _probes;

    /// <summary>The peers that are connected over this node's own LAN.</summary>
    public IEnumerable<ConnectedPeerInfo> LanPeers => parts.Gossip.Peers.Where(IsOnLan);

    private MemberTable Members => parts.Views.Members;

    public void Restore(ImmutableArray<Housemate> saved)
    {
        foreach (var mate in saved.Take(Housemate.Max)) _mates[mate.Node] = mate;
        parts.Node.SetHousemates([.. _mates.Values], isUrgent: false);
    }

    /// <summary>Applies the owner's statement that these nodes are in other homes than this one.</summary>
    public void Separate(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
            if (GetRound(node) is var round && uint.IsOddInteger(round))
                Save(new Housemate(node, round + 1, Place: 0));
    }

    /// <summary>Records that a node is in this node's home now.</summary>
    public void Meet(NodeId node, ulong place) => Save(new Housemate(node, GetRound(node) | 1, place));

    /// <summary>
    /// Lists the addresses on this node's LAN at which to look for a member that is not yet a housemate. Behind a VPN,
    /// its public address says nothing about its home.
    /// </summary>
    public IEnumerable<IPEndPoint> ListLanCandidates(NodeId node) =>
        _mates.GetValueOrDefault(node).IsTogether || Members.FindBody(node) is not { } body ? []
        : LanAddress.ReadAll(body).Where(other => LanAddresses.Any(own => own.MayShareLanWith(other)))
            .Select(other => other.EndPoint);

    public void MeetLanPeers()
    {
        foreach (var peer in LanPeers.DistinctBy(peer => peer.Peer)) Meet(peer.Peer, peer.Lan!.Place);
    }

    /// <summary>Takes the evidence from the members' records and locations, after either has changed.</summary>
    public void Update()
    {
        foreach (var mate in _mates.Values.ToList())
            if (FindReply(mate.Node) is { IsTogether: false } reply && reply.Round > mate.Round)
                Save(new Housemate(mate.Node, reply.Round, Place: 0));
        MeetLanPeers();
        MeetAtPublicAddress();
        foreach (var mate in _mates.Values.Where(mate => mate.IsTogether).ToList()) MeetThrough(mate.Node);
    }

    private bool IsOnLan(ConnectedPeerInfo peer)
    {
        if (peer.Lan is not { } lan) return false;
        if (peer.IsOutbound) return true;
        // Hairpin NAT. A container's host looks the same if it proxies all callers, or those that use IPv6.
        if (lan.IsRouter)
            return peer.MayBeProxied && parts.Locations.SeesCallers
                && parts.Gossip.Reachability.IPv6.ObservedAddress is null;
        // A VPN server or a proxy on the LAN lends its address to callers from elsewhere.
        var isConfirmed = FindReply(peer.Peer) is { IsTogether: true } reply && reply.Round == GetRound(peer.Peer);
        if (isConfirmed) return true;
        return !peer.MayBeProxied && ListEndpoints(peer.Peer).Any(end => end.Address.Equals(peer.Remote.Address));
    }

    // A subnet is not enough: over the years, a provider puts many of its customers into the same one.
    private void MeetAtPublicAddress()
    {
        _probes.Clear();
        foreach (var address in ListEndpoints(parts.Self).Select(end => end.Address))
        {
            if (IpAddressPrefix.GetHost(address) is not { } host) continue;
            var subnet = MemberLocation.FormatSubnet(address);
            foreach (var (node, location) in Members.Locations)
            {
                if (node == parts.Self || !location.Subnets.Contains(subnet)) continue;
                var endpoints = ListEndpoints(node).ToLookup(end => IpAddressPrefix.GetHost(end.Address));
                if (!endpoints.Contains(host) || parts.View.GetAbsentSinceMs(node) is not null) continue;
                // A node behind NAT declares no port, but usually has the default one.
                if (LanPort > 0)
                    _probes[node] = [.. endpoints[null].Concat(host.IsV6 ? endpoints[host] : [])
                        .Select(end => end.Port > 0 ? end : new IPEndPoint(end.Address, LanPort))];
                if (!_mates.GetValueOrDefault(node).IsTogether && AreObservedAt(address, parts.Self, node))
                    Meet(node, host.Prefix);
            }
        }
    }

    /// <summary>
    /// Adds the nodes that a housemate has met in the place where it met this one, if they confirm that. They may have
    /// been asleep or on a VPN ever since this node joined.
    /// </summary>
    private void MeetThrough(NodeId host)
    {
        if (FindReply(host) is not { IsTogether: true, Place: > 0 and var place }) return;
        foreach (var other in Housemate.ReadAll(Members.FindBody(host)))
            if (other.IsTogether && other.Place == place && !_mates.ContainsKey(other.Node)
                && GetRound(other.Node) <= 1 && Housemate.Find(Members.FindBody(other.Node), host).IsTogether)
                Meet(other.Node, place: 0);
    }

    private bool AreObservedAt(IPAddress address, params NodeId[] nodes) => nodes.All(node =>
        Members.Locations.GetValueOrDefault(node) is { Evidence: LocationEvidence.Observed } location
        && location.Observed.Any(prefix => IpAddressPrefix.GetSubnet(prefix) == IpAddressPrefix.GetSubnet(address)));

    private IEnumerable<IPEndPoint> ListEndpoints(NodeId node) =>
        Members.FindBody(node)?.Endpoints.Select(MemberLocation.ToGossipEndPoint) ?? [];

    private Housemate FindReply(NodeId node) => Housemate.Find(Members.FindBody(node), parts.Self);

    private uint GetRound(NodeId node) => Math.Max(_mates.GetValueOrDefault(node).Round, FindReply(node).Round);

    private void Save(Housemate mate)
    {
        if (mate.Node == parts.Self) return;
        if (_mates.TryGetValue(mate.Node, out var known) ? known == mate : !TryMakeRoom()) return;
        _mates[mate.Node] = mate;
        parts.Outbox.Add(new CoreOutput.SaveHousematesRequest([.. _mates.Values]));
        parts.Node.SetHousemates([.. _mates.Values], isUrgent: known.Round != mate.Round && SeemsElsewhere(mate.Node));
    }

    // Only then does a statement change any count.
    private bool SeemsElsewhere(NodeId node) =>
        Members.Locations.GetValueOrDefault(parts.Self) is { IsUnlocated: false, Subnets: [_, ..] own }
        && Members.Locations.GetValueOrDefault(node) is { IsUnlocated: false, Subnets: [_, ..] other }
        && !own.Any(other.Contains);

    /// <summary>If the list is full, drops a finished separation, or else a node that has left.</summary>
    private bool TryMakeRoom()
    {
        if (_mates.Count < Housemate.Max) return true;
        bool HasSeparated(Housemate mate) => !mate.IsTogether && !FindReply(mate.Node).IsTogether;
        var droppable = _mates.Values.Where(mate => !Members.Contains(mate.Node) || HasSeparated(mate))
            .OrderBy(mate => mate.IsTogether).ToList();
        return droppable is [var dropped, ..] && _mates.Remove(dropped.Node);
    }
}
