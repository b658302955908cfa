using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>A node that became a member (<paramref name="IsNew"/>) or published an address after having none.</summary>
internal readonly record struct MemberArrival(NodeId Node, bool IsNew, bool GainedAddress);
