using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Notes that outsiders probably cannot reach a lone public node. It has no peer to test its ports, so this goes by
/// its addresses, the router's port mappings and the connections that have arrived.
/// </summary>
public sealed class OutsiderReachDiagnostics(
    AdvertisedEndpoints endpoints, ReachabilityTracker reachability, BandwidthLimiter bandwidth, DaemonOptions options)
    : IDiagnosticSource
{
    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => Find(snapshot) is { } note ? [note] : [];

    /// <summary>Returns the note; null if the node is private, empty or not alone, or may be reachable.</summary>
    public Diagnostic? Find(SwarmStatus? status)
    {
        if (options.IsLoopbackOnly || status is not { Charter.Policy.IsPrivate: false, Held.IsEmpty: false })
            return null;
        if (status.Nodes.Keys.Any(node => node != status.Self) || MayBeReachable()) return null;
        var (gossip, torrent) = endpoints.OutsidePorts;
        var isBridged = ContainerEnvironment.IsCurrent && !ContainerNetwork.IsHost;
        return new Diagnostic(
            DiagnosticKinds.PortsClosed with { Brief = "outsiders probably cannot connect" }, "",
            "Outsiders probably cannot connect to this node to download its models: it has only private addresses, " +
            "the router has mapped no public port, and nobody has connected from the internet since it started",
            isBridged ? PortDiagnostics.SuggestPublishing(isRelayed: false, (gossip, torrent), endpoints.LocalPorts)
                : $"Forward the ports {gossip} (TCP) and {torrent} (TCP and UDP) on the router, and open them in " +
                    "this machine's firewall. The first download from outside ends this note");
    }

    private bool MayBeReachable()
    {
        var state = reachability.Current;
        // A router with a private address is itself behind another NAT.
        var isMapped = state.ExternalTorrentPort is not null
            && (state.RouterAddress is null || IpAddressPrefix.IsPublic(state.RouterAddress));
        var addresses = endpoints.GetInterfaceGossipAddresses().Concat(endpoints.GetAnnouncedGossipAddresses());
        return isMapped || bandwidth.Engines.HasCallerFromInternet
            || addresses.Any(endpoint => IpAddressPrefix.IsPublic(endpoint.Address));
    }
}
