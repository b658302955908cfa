using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Whether other nodes can connect to this one and, if not, what makes up for it.</summary>
internal enum InboundState
{
    Loopback,
    Untested,
    Open,

    /// <summary>Nodes have connected, but nothing suggests that one could from the internet.</summary>
    OpenOnLan,

    /// <summary>There is no other node to test the ports, and nothing suggests that they are open.</summary>
    ProbablyClosed,

    /// <summary>The ports are closed, as are those of every member that is online.</summary>
    AllClosed,

    /// <summary>The ports are closed. An online member accepts connections, but does not relay.</summary>
    OutgoingOnly,

    /// <summary>The ports are closed, and an online member relays.</summary>
    Relayed,
}

/// <summary>
/// Decides from the evidence whether this node can be reached and whether that matters. Every report displays this
/// verdict instead of deriving its own.
/// </summary>
public sealed record InboundVerdict
{
    /// <summary>The address on which the daemon listens, for display.</summary>
    public string Listen { get; init; } = "";

    internal bool IsLoopbackOnly { get; init; }

    /// <summary>Whether the node has joined a network, but has not received its rules yet.</summary>
    internal bool IsJoining { get; init; }

    internal bool HasOtherMembers { get; init; }

    internal bool HasBeenDialled { get; init; }

    /// <summary>Whether peers have tried to connect, and all have failed.</summary>
    internal bool IsBehindNat { get; init; }

    /// <summary>Whether the node has a public address, a public port mapping or a caller from the internet.</summary>
    internal bool HasPublicRoute { get; init; }

    internal bool ServesOutsiders { get; init; }

    /// <summary>The gossip port that the router reports to forward; null if none.</summary>
    internal int? MappedPort { get; init; }

    /// <summary>The ports as seen from outside.</summary>
    internal (int Gossip, int Torrent) Ports { get; init; }

    internal PeerReachability? Members { get; init; }

    internal InboundState State => this switch
    {
        { IsLoopbackOnly: true } => InboundState.Loopback,
        { IsBehindNat: true, Members.IsRelayAvailable: true } => InboundState.Relayed,
        { IsBehindNat: true } => HasOpenMember ? InboundState.OutgoingOnly : InboundState.AllClosed,
        { IsAlone: true, HasPublicRoute: false } => InboundState.ProbablyClosed,
        { HasBeenDialled: true } => HasPublicRoute ? InboundState.Open : InboundState.OpenOnLan,
        _ => InboundState.Untested,
    };

    private bool IsAlone => !HasOtherMembers && !IsJoining;

    /// <summary>Whether the network has other members, and none of them is online.</summary>
    private bool IsCutOff => IsJoining || (HasOtherMembers && !OnlineMembers.Any());

    internal bool ExcludesOutsiders => ServesOutsiders && State == InboundState.ProbablyClosed;

    internal string PortList => $"{Ports.Gossip} (TCP) and {Ports.Torrent} (TCP and UDP)";

    /// <summary>The ports that probably keep a first friend from joining; otherwise empty.</summary>
    public string PortsToForward => State == InboundState.ProbablyClosed ? PortList : "";

    /// <summary>The stable JSON value, and the short answer to "Reachable:" in <c>setup</c>.</summary>
    public (string Name, string Text) Answer => State switch
    {
        _ when IsCutOff => ("no-member", "no other node can be reached"),
        InboundState.Loopback => ("loopback", $"only from this machine, because the daemon listens on {Listen}"),
        InboundState.Open => ("reachable", "yes, another node has connected to this one"),
        InboundState.OpenOnLan => ("reachable", "yes, but so far only from your LAN or VPN"),
        InboundState.AllClosed or InboundState.OutgoingOnly or InboundState.Relayed => ("closed", "no"),
        _ when ExcludesOutsiders => ("closed", "probably not"),
        _ when IsAlone => ("untested", "not known until another node joins"),
        _ => ("untested", "not known yet; `weightswarm status` reports closed ports"),
    };

    /// <summary>Advice for a node whose ports nobody has tested; otherwise empty.</summary>
    public string RouterAdvice => State switch
    {
        InboundState.Untested when MappedPort is { } port =>
            $"Your router reports that it forwards port {port} to this node.",
        InboundState.ProbablyClosed when MappedPort is not null => Summary,
        InboundState.Untested or InboundState.ProbablyClosed =>
            "Your router has not opened a port automatically. For others to connect from outside your LAN, forward " +
            $"the ports {PortList} to this machine. It is enough if one node of the network has open ports.",
        _ => "",
    };

    /// <summary>The problem that explains the <see cref="Answer"/> while it is reported.</summary>
    public DiagnosticKind Problem => IsCutOff ? DiagnosticKinds.NobodyOnline : DiagnosticKinds.PortsClosed;

    /// <summary>The verdict in full sentences.</summary>
    public string Summary => State switch
    {
        InboundState.Loopback => "This node is set up for testing, and reaches only nodes on this machine.",
        _ when IsCutOff => "No other node can be reached.",
        InboundState.Open => "Other nodes can connect to you.",
        InboundState.OpenOnLan => $"Only nodes on your LAN or VPN have connected to you. {JoinAdvice}",
        InboundState.ProbablyClosed => $"Nodes outside your LAN probably cannot connect to you. {JoinAdvice}",
        InboundState.AllClosed => InviteWarning,
        InboundState.OutgoingOnly => "Other nodes cannot connect to you. You reach only those whose ports are open.",
        InboundState.Relayed => "Your ports are closed, so some nodes connect to you through a third one.",
        _ => "It is not yet known whether other nodes can connect to you.",
    };

    /// <summary>The reason why even an invite with public addresses would fail; empty if none is known.</summary>
    internal string InviteWarning => State == InboundState.AllClosed
        ? $"Your ports are closed, and no other node with open ports is online. {JoinAdvice}" : "";

    private string JoinAdvice =>
        $"For a friend elsewhere to join, one node needs open ports: forward {PortList} on your router, and open " +
        "them in this machine's firewall.";

    private IEnumerable<NodeId> OnlineMembers =>
        Members is { } members ? members.Others.Select(node => node.Id).Where(members.IsOnline) : [];

    private bool HasOpenMember => OnlineMembers.Any(
        node => (Members!.Connectivity.GetPaths(node) & (ConnectivityFlags.Dialable | ConnectivityFlags.IPv6)) != 0);
}
