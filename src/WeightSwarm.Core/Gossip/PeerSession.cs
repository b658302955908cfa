using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Gossip;

/// <summary>A peer with an open stream, for people.</summary>
/// <param name="Peer">Who.</param>
/// <param name="Remote">Its address on this stream.</param>
/// <param name="Active">Whether it is a neighbour in the overlay.</param>
/// <param name="RttMs">Last round trip, -1 while unknown.</param>
public sealed record PeerSession(NodeId Peer, IPEndPoint Remote, bool Active, long RttMs);
