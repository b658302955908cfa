using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// An immutable copy of the facts in <see cref="SwarmCore"/> that are cheap to read and change only with an input.
/// Create it on the core's thread; use it on any.
/// </summary>
public class SwarmStatus(SwarmCore core)
{
    /// <inheritdoc cref="SwarmCore.Self"/>
    public NodeId Self { get; } = core.Self;

    /// <inheritdoc cref="SwarmCore.Network"/>
    public NetworkId Network { get; } = core.Network;

    /// <inheritdoc cref="SwarmCore.Charter"/>
    public Charter? Charter { get; } = core.Charter;

    /// <inheritdoc cref="SwarmCore.Nodes"/>
    public ImmutableSortedDictionary<NodeId, V1.Node> Nodes { get; } = core.Nodes;

    /// <inheritdoc cref="SwarmCore.Departed"/>
    public ImmutableSortedDictionary<NodeId, string> Departed { get; } = core.Departed;

    /// <inheritdoc cref="SwarmCore.Roster"/>
    public MemberRoster Roster { get; } = core.Roster;

    /// <inheritdoc cref="SwarmCore.Locations"/>
    public IReadOnlyDictionary<NodeId, MemberLocation> Locations { get; } = core.Locations;

    /// <inheritdoc cref="SwarmCore.Peers"/>
    public ImmutableArray<ConnectedPeerInfo> Peers { get; } = [.. core.Peers];

    /// <inheritdoc cref="SwarmCore.IsBehindNat"/>
    public bool IsBehindNat { get; } = core.IsBehindNat;

    /// <inheritdoc cref="SwarmCore.HasBeenDialled"/>
    public bool HasBeenDialled { get; } = core.HasBeenDialled;

    /// <inheritdoc cref="SwarmCore.PublicIPv4"/>
    public IPAddress? PublicIPv4 { get; } = core.PublicIPv4;

    /// <inheritdoc cref="SwarmCore.Held"/>
    public ImmutableSortedDictionary<Hash256, SliceSet> Held { get; } = core.Held;

    /// <inheritdoc cref="SwarmCore.Pinned"/>
    public ImmutableSortedSet<Hash256> Pinned { get; } = core.Pinned;

    /// <inheritdoc cref="SwarmCore.Declines"/>
    public ModelDeclineRuleSet Declines { get; } = core.Declines;

    /// <inheritdoc cref="SwarmCore.Plan"/>
    public ReplicationPlan Plan { get; } = core.Plan;

    /// <summary>Returns the display name of a member or a departed node; empty if it has none or is unknown.</summary>
    public string GetName(NodeId node) => Nodes.GetValueOrDefault(node)?.Name ?? Departed.GetValueOrDefault(node, "");

    /// <summary>Returns "name (short id)", or only the short id if the member has no name.</summary>
    public string Describe(NodeId node) => NodeName.Format(GetName(node), node.ShortId);
}
