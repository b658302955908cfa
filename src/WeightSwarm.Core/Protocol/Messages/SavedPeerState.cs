using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>Peer state that a node saves for its next run, in addition to its records.</summary>
public sealed record SavedPeerState
{
    /// <summary>When each node, including this one, first became known, in Unix milliseconds.</summary>
    public ImmutableArray<(NodeId Node, long SinceUnixMs)> Known { get; init; } = [];
    /// <summary>When this node first ran a version that observes locations, in Unix milliseconds.</summary>
    public long? LocatingSinceMs { get; init; }
    /// <summary>The nodes with which this one shares or shared a home.</summary>
    public ImmutableArray<Housemate> Housemates { get; init; } = [];

    /// <summary>The peers that have been this node's gossip neighbours for longest.</summary>
    public ImmutableArray<RememberedPeer> Anchors { get; init; } = [];
    /// <summary>Nodes that were dialled successfully, most recent first.</summary>
    public ImmutableArray<RememberedPeer> Reached { get; init; } = [];
    /// <summary>Current and past bans. End times are on the monotonic clock of the current run.</summary>
    public ImmutableArray<PeerBan> Bans { get; init; } = [];
    /// <summary>The reputation scores of the peers whose score is below zero.</summary>
    public ImmutableArray<(NodeId Peer, int Points)> Scores { get; init; } = [];
}

/// <summary>A node and the gossip address at which it was last reached.</summary>
public sealed record RememberedPeer(NodeId Node, IPEndPoint EndPoint);
