using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports when other nodes cannot connect to this one, or only through a proxy.</summary>
internal sealed class PortDiagnostics(AdvertisedEndpoints endpoints, ReachabilityTracker reachability)
    : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => [.. CheckProxy(), .. CheckPorts(snapshot)];

    private IEnumerable<Diagnostic> CheckProxy()
    {
        if (reachability.Current.Proxy is { } proxy)
            yield return new Diagnostic(
                DiagnosticKinds.BehindProxy, "",
                $"Other nodes arrive from {proxy}, because docker-proxy hides their addresses. Their copies may not " +
                "count, and the dashboard cannot tell your LAN from the internet",
                "Create the container again with network_mode: host in place of ports, or with --network host");
    }

    private IEnumerable<Diagnostic> CheckPorts(DiagnosticSnapshot? snapshot)
    {
        if (snapshot is not { IsBehindNat: true }) return [];
        var isRelayed = snapshot.Reach?.IsRelayAvailable == true;
        var (outside, local) = (endpoints.OutsidePorts, endpoints.LocalPorts);
        var found = isRelayed ? CreateRelayed(outside.Gossip, outside.Torrent)
            : CreatePortsClosed(outside.Gossip, outside.Torrent, local);
        return [ContainerEnvironment.IsCurrent && !ContainerNetwork.IsHost
            ? found with { Remedies = SuggestPublishing(isRelayed, outside, local) } : found];
    }

    internal static string SuggestPublishing(
        bool isRelayed, (int Gossip, int Torrent) outside, (int Gossip, int Torrent) local) =>
        $"{(isRelayed ? "No action is needed. For direct transfers, publish" : "Publish")} these ports from the " +
        $"container, as in -p {outside.Gossip}:{local.Gossip} -p {outside.Torrent}:{local.Torrent} " +
        $"-p {outside.Torrent}:{local.Torrent}/udp, and forward them on the router to the host. If the public port " +
        "numbers differ, set WEIGHTSWARM_ANNOUNCE_GOSSIP_PORT and WEIGHTSWARM_ANNOUNCE_TORRENT_PORT to them";

    internal static Diagnostic CreateRelayed(int gossip, int torrent) => new(
        DiagnosticKinds.PortsClosed with { Brief = "some traffic may go through other nodes" }, "",
        $"The ports {gossip} (TCP) and {torrent} (TCP and UDP) are closed from outside, so other nodes with closed " +
        "ports connect to this one through a third one. The node works fully; such transfers are only " +
        "slower, and use the third node's bandwidth",
        "No action is needed. For direct transfers, forward these ports on the router and open them in this " +
        "machine's firewall");

    internal static Diagnostic CreatePortsClosed(int gossip, int torrent, (int Gossip, int Torrent) local) => new(
        DiagnosticKinds.PortsClosed, "",
        $"Other nodes cannot connect to this one: the ports {gossip} (TCP) and {torrent} (TCP and UDP) are closed " +
        "from outside. Outgoing connections are enough for this node to work, but no node forwards for it, so it " +
        "cannot reach other nodes whose ports are closed too",
        $"Open them in this machine's firewall, for example with `sudo ufw allow {local.Gossip}/tcp && sudo ufw " +
        $"allow {local.Torrent}`, and forward them on the router (by UPnP or manually). They are tested again with " +
        "each new connection, and immediately after " +
        (ContainerEnvironment.IsCurrent ? "a restart of the container" : "`sudo systemctl restart weightswarm`"));
}
