using System.Net;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>A node and where it was reached.</summary>
/// <param name="Node">Who.</param>
/// <param name="EndPoint">Where its gossip port was.</param>
public sealed record Anchor(NodeId Node, IPEndPoint EndPoint);
