using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// A connected peer, for display. <c>Active</c> means that it is a neighbour in the overlay. <c>RttMs</c> is the latest
/// round-trip time, or -1 if unknown.
/// </summary>
public sealed record ConnectedPeerInfo(NodeId Peer, IPEndPoint Remote, bool Active, long RttMs)
{
    /// <summary>Whether this node dialled the peer.</summary>
    public bool IsOutbound { get; init; }

    /// <summary>Whether the stream runs through a relay, in which case <see cref="Remote"/> is 0.0.0.0.</summary>
    public bool IsRelayed { get; init; }

    internal SessionId Session { get; init; }

    /// <inheritdoc cref="CoreInput.SessionOpened.Lan"/>
    internal LanContact? Lan { get; init; }

    /// <inheritdoc cref="GossipSession.MayBeProxied"/>
    internal bool MayBeProxied { get; init; }
}
