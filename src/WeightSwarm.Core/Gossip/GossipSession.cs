using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// One stream to a peer. State shared by several gossip components is stored here directly; state that only one of them
/// needs is in that component's own object.
/// </summary>
internal sealed class GossipSession(
    SessionId id, NodeId peer, bool outbound, IPEndPoint remote, GossipNeighbourCounter neighbours, Instant now)
{
    public SessionId Id { get; } = id;
    public NodeId Peer { get; } = peer;
    public bool Outbound { get; } = outbound;
    public IPEndPoint Remote { get; } = remote;

    /// <summary>Whether the stream runs through a relay. Such a stream carries requests, never broadcasts.</summary>
    public bool IsRelayed { get; init; }

    /// <inheritdoc cref="CoreInput.SessionOpened.Lan"/>
    public LanContact? Lan { get; init; }
    /// <summary>
    /// Whether the peer dialled a public address, but arrived from a private one or from that same one. Either a proxy
    /// hides its address, or it is behind the same router.
    /// </summary>
    public bool MayBeProxied { get; set; }

    public long OpenedMs { get; } = now.MonotonicMs;
    /// <summary>When the last frame arrived.</summary>
    public long LastHeardMs { get; set; } = now.MonotonicMs;
    /// <summary>When the stream was last used for anything other than heartbeat pings.</summary>
    public long UsedMs { get; set; } = now.MonotonicMs;
    /// <summary>When the peer last sent a record that was new to this node.</summary>
    public long LastDeliveryMs { get; set; } = long.MinValue;
    /// <summary>The latest round-trip time in milliseconds; -1 if unknown.</summary>
    public long RttMs { get; set; } = -1;

    public bool HelloSent { get; set; }
    /// <summary>Whether the peer has proven that it knows the private network's id.</summary>
    public bool ProofReceived { get; set; }
    /// <summary>Whether the peer's hello has been accepted.</summary>
    public bool IsEstablished { get; set => field = neighbours.Track(field, value); }
    /// <summary>
    /// When the peer was last heard from, and whether it is suspected of being offline. Shared with the failure
    /// detector; null until the handshake.
    /// </summary>
    public NodeLiveness? Liveness { get; set; }

    /// <summary>Whether this node wants the peer as a neighbour in the gossip overlay.</summary>
    public bool WeWantLink { get; set => field = neighbours.Track(field, value); }
    /// <summary>Whether the peer wants this node as a neighbour in the gossip overlay.</summary>
    public bool PeerWantsLink { get; set => field = neighbours.Track(field, value); }
    /// <summary>Whether the two nodes are neighbours in the gossip overlay, which both must want.</summary>
    public bool Active => IsEstablished && WeWantLink && PeerWantsLink;
    /// <summary>When this node last asked to be the peer's neighbour. After a refusal it waits a while.</summary>
    public long LinkRequestedMs { get; set; } = long.MinValue;

    public SessionRateLimiter Budget { get; } = new();
    public BroadcastBudget Sent { get; } = new();
    public StreamPingState Pings { get; } = new();
    public BroadcastLinkState Tree { get; } = new();
    public PeerReconciliationState ReconcileState { get; } = new();
    /// <summary>The lease renewals recently sent on this stream; null for none.</summary>
    public SentLeaseRenewals? Renewals { get; set; }
}
