using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Monitoring.OriginChecks;

/// <summary>What one look at an origin showed.</summary>
/// <param name="State"><see cref="OriginState.Unknown"/> where this node may not look there.</param>
/// <param name="Detail">See <see cref="OriginFinding.Detail"/>.</param>
internal readonly record struct OriginSight(OriginState State, string Detail = "");
