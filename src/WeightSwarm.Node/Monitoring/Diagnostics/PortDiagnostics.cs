using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports when other nodes cannot connect to this one, only through a proxy, or only to one node.</summary>
public sealed class PortDiagnostics(
    AdvertisedEndpoints endpoints, ReachabilityTracker reachability, PublicRouteDetector routes, DaemonOptions options,
    OutsiderReachDiagnostics outsiders) : IDiagnosticSource
{
    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        var verdict = GetVerdict(snapshot, snapshot?.Reach);
        var onlyOpen = CheckOnlyOpenNode(snapshot);
        var isHarmless = verdict.State == InboundState.Relayed && onlyOpen is null
            && !outsiders.HasUnanswered(snapshot);
        var closed = CheckPorts(verdict, isHarmless);
        // Opening this node's ports fixes both, so they make one note.
        var note = closed is null || onlyOpen is null ? closed ?? onlyOpen
            : closed with { Text = $"{closed.Text}. {onlyOpen.Text}" };
        return note is null ? CheckProxy() : [.. CheckProxy(), note];
    }

    /// <summary>Collects the evidence. Both arguments are null for a node without a network.</summary>
    public InboundVerdict GetVerdict(SwarmStatus? status, PeerReachability? members) => new()
    {
        IsLoopbackOnly = options.IsLoopbackOnly,
        IsJoining = status is { Charter: null },
        HasOtherMembers = status is not null && status.Nodes.Keys.Any(node => node != status.Self),
        HasBeenDialled = status is { HasBeenDialled: true },
        IsBehindNat = status is { IsBehindNat: true },
        HasPublicRoute = routes.HasPublicRoute(status),
        ServesOutsiders = status is { Charter.Policy.IsPrivate: false, Held.IsEmpty: false },
        MappedPort = reachability.Current.ExternalPort,
        Ports = endpoints.OutsidePorts,
        Members = members,
    };

    /// <summary>Returns the note that outsiders probably cannot download from a lone public node, or null.</summary>
    public Diagnostic? FindOutsiderNote(SwarmStatus? status) =>
        GetVerdict(status, members: null) is { ExcludesOutsiders: true } verdict
            ? CheckPorts(verdict, isHarmless: false) : null;

    private Diagnostic? CheckOnlyOpenNode(DiagnosticSnapshot? snapshot)
    {
        if (snapshot?.Reach is not { } reach) return null;
        var only = new OutsiderReach(reach, routes.IsPresumedOpen(snapshot)).FindOnlyOpenNode(snapshot.Nodes);
        // Once that node is offline, other problems describe the effects.
        if (only is not { } node || !reach.IsOnline(node)) return null;
        var name = node == snapshot.Self ? "this node" : $"node {snapshot.Describe(node)}";
        return new Diagnostic(
            DiagnosticKinds.OneOpenNode, "",
            $"Only {name} has open ports. If it fails, nodes in different homes lose contact, and nobody new can " +
            (reach.View.Policy.IsPrivate ? "join" : "join or find a model"),
            "Add a second server, or ask the owner of a node in another place to forward its ports: 6890 (TCP) and " +
            "6891 (TCP and UDP) by default. Then share a new invite, which lists both nodes");
    }

    private IEnumerable<Diagnostic> CheckProxy()
    {
        if (reachability.Current.Proxy is { } proxy)
            yield return new Diagnostic(
                DiagnosticKinds.BehindProxy, "",
                $"Other nodes arrive from {proxy}, because docker-proxy hides their addresses. Their copies may not " +
                "count, and the dashboard cannot tell your LAN from the internet",
                "Create the container again with network_mode: host in place of ports, or with --network host");
    }

    private Diagnostic? CheckPorts(InboundVerdict verdict, bool isHarmless)
    {
        var note = CreateNote(verdict, endpoints.LocalPorts, isHarmless);
        var isBridged = ContainerEnvironment.IsCurrent && !ContainerNetwork.IsHost;
        return note is null || !isBridged ? note : note with
        {
            Remedies = SuggestPublishing(isHarmless, verdict.Ports, endpoints.LocalPorts),
        };
    }

    internal static Diagnostic? CreateNote(
        InboundVerdict verdict, (int Gossip, int Torrent) local, bool isHarmless = true) => verdict switch
        {
            { ExcludesOutsiders: true } => CreateOutsiderNote(verdict),
            { State: InboundState.Relayed } => CreateRelayed(verdict.Ports.Gossip, verdict.Ports.Torrent, isHarmless),
            { State: InboundState.OutgoingOnly } => CreatePortsClosed(
                verdict.PortList, local,
                "Outgoing connections are enough for this node to work, but no node forwards for it, so it cannot " +
                "reach other nodes whose ports are closed too"),
            { State: InboundState.AllClosed } => CreatePortsClosed(
                verdict.PortList, local,
                "No other node with open ports is online, so nodes in different homes cannot connect or join"),
            _ => null,
        };

    private static Diagnostic CreateOutsiderNote(InboundVerdict verdict)
    {
        var names = OutsiderReachDiagnostics.ListNames(verdict.Members?.View.Models.Select(one => one.Entry) ?? []);
        return new Diagnostic(
            DiagnosticKinds.PortsClosed with { Brief = "outsiders probably cannot connect" }, "",
            "Outsiders probably cannot connect to this node to download its models: it has only private addresses, " +
            "the router has mapped no public port, and nobody has connected from the internet since it started" +
            (names.Count == 0 ? "" : $". This affects {SentenceFormatter.JoinFirst(names)}"),
            $"Forward the ports {verdict.PortList} on the router, and open them in this machine's firewall. The " +
            "first download from outside ends this note")
        {
            Items = names,
        };
    }

    private static string SuggestPublishing(
        bool isHarmless, (int Gossip, int Torrent) outside, (int Gossip, int Torrent) local) =>
        $"{(isHarmless ? "No action is needed. For direct transfers, publish" : "Publish")} these ports from the " +
        $"container, as in -p {outside.Gossip}:{local.Gossip} -p {outside.Torrent}:{local.Torrent} " +
        $"-p {outside.Torrent}:{local.Torrent}/udp, and forward them on the router to the host. If the public port " +
        "numbers differ, set WEIGHTSWARM_ANNOUNCE_GOSSIP_PORT and WEIGHTSWARM_ANNOUNCE_TORRENT_PORT to them";

    internal static Diagnostic CreateRelayed(int gossip, int torrent, bool isHarmless = true) => new(
        DiagnosticKinds.PortsClosed with { Brief = "some traffic may go through other nodes" }, "",
        $"The ports {gossip} (TCP) and {torrent} (TCP and UDP) are closed from outside, so other nodes with closed " +
        "ports connect to this one through a third one. " +
        (isHarmless ? "The node works fully; such transfers are only" : "Such transfers are") +
        " slower, and use the third node's bandwidth",
        (isHarmless ? "No action is needed. For direct transfers, forward" : "Forward") +
        " these ports on the router and open them in this machine's firewall");

    private static Diagnostic CreatePortsClosed(string ports, (int Gossip, int Torrent) local, string effect) => new(
        DiagnosticKinds.PortsClosed, "",
        $"Other nodes cannot connect to this one: the ports {ports} are closed from outside. {effect}",
        $"Open them in this machine's firewall, for example with `sudo ufw allow {local.Gossip}/tcp && sudo ufw " +
        $"allow {local.Torrent}`, and forward them on the router (by UPnP or manually). They are tested again with " +
        "each new connection, and immediately after " +
        (ContainerEnvironment.IsCurrent ? "a restart of the container" : "`sudo systemctl restart weightswarm`"));
}
