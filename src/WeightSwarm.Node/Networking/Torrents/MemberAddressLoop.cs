using System.Net.Sockets;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Gives the torrent engine the members' addresses: those in their node records, those of their gossip connections, and
/// loopback, where their tunnels arrive.
/// </summary>
internal sealed class MemberAddressLoop(TorrentEngineHost host, SwarmHandle swarm, Clock clock) : PeriodicLoop(clock)
{
    // 127.255.0.0/16 is left out for the tunnels that carry data for outsiders.
    private static readonly AddressRange[] _loopback =
    [
        new(IPAddress.Parse("127.0.0.0"), IPAddress.Parse("127.254.255.255")),
        new(IPAddress.IPv6Loopback, IPAddress.IPv6Loopback),
    ];

    private SwarmStatus? _seen;
    private HashSet<AddressRange> _members = [];

    protected override long IntervalMs => 1_000;

    /// <summary>Maps an IPv4 loopback address to one at which the engine sees an outsider.</summary>
    public static IPAddress ToOutsiderAddress(IPAddress loopback) =>
        new([127, 255, .. loopback.GetAddressBytes()[2..]]);

    public static HashSet<AddressRange> ListRanges(SwarmStatus? status) =>
        [.. _loopback, .. status is null ? [] : ListAddresses(status).Select(ToRange)];

    /// <summary>Runs before any model is loaded, because a new engine takes everyone for a member.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await RunOnceAsync(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var (before, status) = (_seen, swarm.Current);
        _seen = status;
        if (status is not null && before is not null && status.Nodes == before.Nodes && status.Roster == before.Roster
            && status.Peers.Select(peer => peer.Remote).SequenceEqual(before.Peers.Select(peer => peer.Remote))) return;
        var members = ListRanges(status);
        if (members.SetEquals(_members)) return;
        await host.Engine.SetMembersAsync(members, stopping);
        _members = members;
    }

    private static IEnumerable<IPAddress> ListAddresses(SwarmStatus status)
    {
        var published = status.Nodes.Where(node => !status.Roster.IsBlocked(node.Key))
            .SelectMany(node => node.Value.Endpoints).Where(endpoint => endpoint.Ip.Length is 4 or 16)
            .Select(endpoint => new IPAddress(endpoint.Ip.Span));
        var connected = status.Peers.Where(peer => !peer.IsRelayed && !status.Roster.IsBlocked(peer.Peer))
            .Select(peer => peer.Remote.Address);
        return published.Concat(connected)
            .Select(address => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)
            .Where(address => !IPAddress.IsLoopback(address));
    }

    // An IPv6 host dials from temporary addresses in its /64.
    private static AddressRange ToRange(IPAddress address)
    {
        if (address.AddressFamily == AddressFamily.InterNetwork) return new AddressRange(address, address);
        var prefix = address.GetAddressBytes()[..8];
        return new AddressRange(
            new IPAddress([.. prefix, .. new byte[8]]), new IPAddress([.. prefix, .. Enumerable.Repeat((byte)255, 8)]));
    }
}
