using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>The ways to connect to a node. For a set of nodes, the union of their flags.</summary>
[Flags]
public enum ConnectivityFlags
{
    /// <summary>No known way to connect.</summary>
    None = 0,
    /// <summary>The node can open outbound connections. Set for every known node.</summary>
    Outgoing = 1,
    /// <summary>Any node can dial the node.</summary>
    Dialable = 2,
    /// <summary>The node has a dialable IPv6 address.</summary>
    IPv6 = 4,
    /// <summary>The node uses relays, and a relay is online.</summary>
    Relayed = 8,
    /// <summary>The node is the local node.</summary>
    Self = 16,
    /// <summary>The node has an open stream to the local node.</summary>
    Peer = 32,
}

/// <summary>
/// Decides whether two online nodes can connect. They can if either is dialable, both have a dialable IPv6 address,
/// both use relays and a relay is online, or they are already connected (known only for this node's own connections).
/// The result is used for reports, never for planning. Create a new instance when the view changes.
/// </summary>
/// <param name="view">The network.</param>
/// <param name="records">The node records, for their IPv6 addresses.</param>
/// <param name="peers">The nodes to which this node has a stream.</param>
public sealed class NodeConnectivity(
    SwarmView view, IEnumerable<KeyValuePair<NodeId, V1.Node>> records, IEnumerable<NodeId> peers)
{
    private readonly SortedSet<NodeId> _peers = [.. peers];

    private SortedSet<NodeId> IPv6Nodes { get; init; } =
        [.. records.Where(r => NodeRecordAddresses.GetIPv6Gossip(r.Value).Any()).Select(r => r.Key)];

    private List<NodeView> Relays { get; init; } =
        [.. view.Nodes.Values.Where(node => node is { IsRelay: true, AbsentSinceMs: null })];

    /// <summary>Whether any online member acts as a relay.</summary>
    public bool HasRelay => Relays.Count > 0;

    /// <summary>The peers whose stream runs through a relay.</summary>
    internal IEnumerable<NodeId> RelayedPeers { get; init; } = [];

    /// <summary>Whether this node has a stream to any other.</summary>
    public bool HasPeers => _peers.Count > 0;

    internal NodeConnectivity WithPeers(SwarmView amended, IEnumerable<NodeId> more) =>
        new(amended, [], _peers.Concat(more)) { IPv6Nodes = IPv6Nodes };

    /// <summary>Returns the connectivity for a model's data, which a relay that declines it does not carry.</summary>
    internal NodeConnectivity ForModel(CatalogueEntry model) =>
        !HasRelay || Relays.Exists(relay => !relay.Declines.ForbidsRelay(model)) ? this
        : new(view, [], _peers.Except(RelayedPeers)) { IPv6Nodes = IPv6Nodes, Relays = [] };

    /// <summary>Returns the ways to connect to a node; none if it is unknown.</summary>
    public ConnectivityFlags GetPaths(NodeId id)
    {
        var paths = id == view.Self ? ConnectivityFlags.Self | ConnectivityFlags.Outgoing
            : _peers.Contains(id) ? ConnectivityFlags.Peer : ConnectivityFlags.None;
        if (!view.Nodes.TryGetValue(id, out var node)) return paths;
        if (node.IsDialable) paths |= ConnectivityFlags.Dialable;
        if (IPv6Nodes.Contains(id)) paths |= ConnectivityFlags.IPv6;
        if (node.UsesRelays && HasRelay) paths |= ConnectivityFlags.Relayed;
        return paths | ConnectivityFlags.Outgoing;
    }

    /// <summary>Whether two different nodes can connect.</summary>
    public bool CanConnect(NodeId one, NodeId other) => CanConnect(one, GetPaths(other));

    /// <summary>
    /// Whether a node can connect to any of several others, given their combined <see cref="GetPaths"/>.
    /// </summary>
    public bool CanConnect(NodeId node, ConnectivityFlags others)
    {
        var own = GetPaths(node);
        var usable = ConnectivityFlags.Dialable | (own & (ConnectivityFlags.IPv6 | ConnectivityFlags.Relayed));
        if ((own & ConnectivityFlags.Dialable) != 0) usable |= ConnectivityFlags.Outgoing;
        if ((own & ConnectivityFlags.Self) != 0) usable |= ConnectivityFlags.Peer;
        if ((own & ConnectivityFlags.Peer) != 0) usable |= ConnectivityFlags.Self;
        return own != ConnectivityFlags.None && (others & usable) != 0;
    }
}
