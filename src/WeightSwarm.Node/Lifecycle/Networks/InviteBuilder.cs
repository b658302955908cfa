using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Networks;

/// <summary>
/// An invite, and the notes to print next to it. <c>At</c> is this node's announced host name, if any, to pass to
/// <c>network join --at</c>: an invite holds only IP addresses. <c>Warning</c> says why the invite may not work from
/// elsewhere, or is empty.
/// </summary>
public sealed record InviteWithNotes(NetworkInvite Invite, HostAndPort? At, string Warning);

/// <summary>Creates invites with addresses of this node and of other members.</summary>
public sealed class InviteBuilder(
    DaemonOptions options, SwarmHandle swarm, AdvertisedEndpoints endpoints, HostNameResolver names, Clock clock,
    PortDiagnostics ports)
{
    private const int MaxAddresses = 4;

    private static readonly TimeSpan _lookupTimeout = TimeSpan.FromSeconds(3);

    /// <exception cref="CommandException">The node belongs to no network.</exception>
    public async Task<InviteWithNotes> CreateAsync(CancellationToken cancellation)
    {
        await ResolveAnnouncedHostAsync(cancellation);
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var invite = new NetworkInvite(snapshot.Network, Select(snapshot));
        return new InviteWithNotes(invite, endpoints.AnnouncedName, GetWarning(invite, snapshot));
    }

    /// <summary>
    /// Selects an invite's addresses round-robin from this node's public addresses, other members' addresses and this
    /// node's private ones, so that each group is represented. Public addresses come first in the result.
    /// </summary>
    internal static ImmutableArray<IPEndPoint> Combine(IEnumerable<IPEndPoint> own, IEnumerable<IPEndPoint> members)
    {
        var byScope = own.Distinct().ToLookup(IsPublic);
        // One address of each family before a second of either.
        var ownPublic = byScope[true].DistinctBy(a => a.AddressFamily).Union(byScope[true]);
        IEnumerable<IPEndPoint>[] kinds = [ownPublic, members.Distinct().OrderBy(a => !IsPublic(a)), byScope[false]];
        return
        [
            .. kinds.SelectMany(kind => kind.Index()).OrderBy(a => a.Index).Select(a => a.Item).Distinct()
                .Take(MaxAddresses).OrderBy(a => !IsPublic(a)).ThenBy(a => !byScope[IsPublic(a)].Contains(a)),
        ];
    }

    private ImmutableArray<IPEndPoint> Select(SwarmSnapshot snapshot)
    {
        var announced = endpoints.GetAnnouncedGossipAddresses().ToList();
        var interfaces = endpoints.GetInterfaceGossipAddresses().ToList();
        // A member's private address is of no use elsewhere if it also has a public one, which its record lists first.
        var members = snapshot.Nodes.Keys.Where(node => node != snapshot.Self)
            .OrderBy(node => snapshot.View?.Nodes.GetValueOrDefault(node) is not { AbsentSinceMs: null })
            .SelectMany(node => PeerAddressReader.GetGossipAddresses(snapshot, node).Take(1)).ToList();
        // Leave out an address at which peers have failed to connect, unless there is no other.
        var working = interfaces.Where(a => !snapshot.IsBehindNat || !a.Address.Equals(snapshot.PublicIPv4));
        var discovered = PeerAddressReader.GetGossipAddresses(snapshot, snapshot.Self).Where(IsPublic)
            .Concat(endpoints.GetMappedGossipAddresses());
        var selected = Combine([.. announced.Count > 0 ? announced : discovered, .. working], members);
        return selected.IsEmpty ? Combine(interfaces, []) : selected;
    }

    private async Task ResolveAnnouncedHostAsync(CancellationToken cancellation)
    {
        try
        {
            await names.ResolveAnnouncedHostAsync(cancellation).WaitAsync(_lookupTimeout, clock.Time, cancellation);
        }
        catch (TimeoutException)
        {
            // The invite gets the addresses from the previous lookup.
        }
    }

    private string GetWarning(NetworkInvite invite, SwarmSnapshot snapshot)
    {
        if (endpoints.AnnouncedName is { } name && endpoints.AnnouncedAddresses.Count == 0)
            return $"The announced host {name.Host} does not resolve on this machine, so the invite lacks its " +
                "address. Check the name in --announce-host (network.announce-host).";
        if (options.IsLoopbackOnly || invite.Addresses.Any(IsPublic))
            return ports.GetVerdict(snapshot, snapshot.GetReachability(clock.Now)).InviteWarning;
        var problem = invite.Addresses.IsEmpty
            ? "This invite contains no address, because this machine has no network connection that the daemon may use."
            : $"This invite contains only private addresses ({string.Join(", ", invite.Addresses)}), which work only " +
                "on the same LAN or VPN.";
        if (ContainerEnvironment.IsCurrent && !ContainerNetwork.IsHost && options.AnnouncedHost.Length == 0)
            problem += " Other machines cannot reach an address on a container's own network: use host " +
                "networking, or set WEIGHTSWARM_ANNOUNCE_HOST to the name or address of the host.";
        var observed = snapshot.PublicIPv4;
        var host = observed is not null && IpAddressPrefix.IsPublic(observed) ? $"{observed}" : "YOUR-PUBLIC-ADDRESS";
        return $"{problem} To be reachable from elsewhere, this machine needs {DescribeForwarding(endpoints)} " +
            "forwarded by its router, unless UPnP does that. Others then find it through the DHT, or by adding " +
            $"`--at {host}:{endpoints.OutsidePorts.Gossip}` to `weightswarm network join`.";
    }

    /// <summary>Names the ports that a router must forward to this node.</summary>
    internal static string DescribeForwarding(AdvertisedEndpoints endpoints)
    {
        var (outside, local) = (endpoints.OutsidePorts, endpoints.LocalPorts);
        return $"TCP port {Describe(outside.Gossip, local.Gossip)} and " +
            $"TCP and UDP port {Describe(outside.Torrent, local.Torrent)}";

        static string Describe(int from, int to) => from == to ? $"{from}" : $"{from} (to {to})";
    }

    private static bool IsPublic(IPEndPoint address) => IpAddressPrefix.IsPublic(address.Address);
}
