using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Monitoring.OriginChecks;

/// <summary>The result of checking whether a model is still available at the URL that it came from.</summary>
/// <param name="State"><see cref="OriginState.Unknown"/> if this node may not connect to the origin.</param>
/// <param name="Detail">See <see cref="OriginFinding.Detail"/>.</param>
internal readonly record struct OriginProbeResult(OriginState State, string Detail = "");
