using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>A node that has come into the view, or has gained an address.</summary>
/// <param name="Node">Which.</param>
/// <param name="IsNew">No record of it was known before.</param>
/// <param name="GainedAddress">It gives an address, and did not before.</param>
internal readonly record struct Arrival(NodeId Node, bool IsNew, bool GainedAddress);
