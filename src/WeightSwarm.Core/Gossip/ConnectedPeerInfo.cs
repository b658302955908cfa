using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Gossip;

/// <summary>A connected peer, for display.</summary>
/// <param name="Peer">The peer's id.</param>
/// <param name="Remote">Its address on this stream.</param>
/// <param name="Active">Whether it is a neighbour in the overlay.</param>
/// <param name="RttMs">The latest round-trip time; -1 if unknown.</param>
public sealed record ConnectedPeerInfo(NodeId Peer, IPEndPoint Remote, bool Active, long RttMs);
