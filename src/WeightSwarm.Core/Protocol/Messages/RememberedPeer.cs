using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>A node and the gossip address at which it was last reached.</summary>
public sealed record RememberedPeer(NodeId Node, IPEndPoint EndPoint);
