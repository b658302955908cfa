using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// One stream to a peer. What several parts of gossip go by is here; what only one of them needs to remember of the
/// stream is in an object of that part's own.
/// </summary>
internal sealed class Session(
    SessionId id, NodeId peer, bool outbound, IPEndPoint remote, LinkCount links, Instant now)
{
    public SessionId Id { get; } = id;
    public NodeId Peer { get; } = peer;
    /// <summary>This node dialled.</summary>
    public bool Outbound { get; } = outbound;
    /// <summary>The peer's address on this stream.</summary>
    public IPEndPoint Remote { get; } = remote;

    public long OpenedMs { get; } = now.MonotonicMs;
    /// <summary>When the last frame came.</summary>
    public long LastHeardMs { get; set; } = now.MonotonicMs;
    /// <summary>When it last served anything but probes.</summary>
    public long UsedMs { get; set; } = now.MonotonicMs;
    /// <summary>When it last brought a record that was new.</summary>
    public long BroughtMs { get; set; } = long.MinValue;
    /// <summary>Last round trip, ms; -1 while unknown.</summary>
    public long RttMs { get; set; } = -1;

    /// <summary>Whether this node has sent its hello.</summary>
    public bool HelloSent { get; set; }
    /// <summary>Whether the peer has sent a membership proof.</summary>
    public bool ProofReceived { get; set; }
    /// <summary>The peer has said hello.</summary>
    public bool Greeted { get; set => field = links.Note(field, value); }
    /// <summary>Whether the peer keeps charters and entries after their lease; false for version 0.1.</summary>
    public bool KeepsCatalogue { get; set; }
    /// <summary>The peer's pulse once it has greeted: what everybody goes by who asks whether it lives.</summary>
    public Pulse? Pulse { get; set; }

    /// <summary>This side wants the stream to be a link of the overlay.</summary>
    public bool WeAskedActive { get; set => field = links.Note(field, value); }
    /// <summary>The other side does.</summary>
    public bool TheyAskedActive { get; set => field = links.Note(field, value); }
    /// <summary>It is a link of the overlay, as both sides want.</summary>
    public bool Active => Greeted && WeAskedActive && TheyAskedActive;
    /// <summary>When this side last asked; a refusal holds for a while.</summary>
    public long AskedMs { get; set; } = long.MinValue;
    /// <summary>The link is there for a bucket, and is none of the six.</summary>
    public bool ForBucket { get; set => field = links.Note(field, value); }

    /// <summary>What the peer may still send.</summary>
    public SessionBudget Budget { get; } = new();
    /// <summary>The pings on it.</summary>
    public PingTimes Pings { get; } = new();
    /// <summary>How news travels over it.</summary>
    public TreeLink Tree { get; } = new();
    /// <summary>The comparisons of records with this peer.</summary>
    public PeerComparison Comparison { get; } = new();
    /// <summary>The renewals that were pushed lately; null for none.</summary>
    public SentRenewals? Renewals { get; set; }
}
