using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// A connected peer, for display. <c>Active</c> means that it is a neighbour in the overlay. <c>RttMs</c> is the latest
/// round-trip time, or -1 if unknown.
/// </summary>
public sealed record ConnectedPeerInfo(NodeId Peer, IPEndPoint Remote, bool Active, long RttMs);
