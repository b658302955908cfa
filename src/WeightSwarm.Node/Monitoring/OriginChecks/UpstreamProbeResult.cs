using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Monitoring.OriginChecks;

/// <summary>The result of checking whether a model is still available at the URL that it came from.</summary>
/// <param name="State"><see cref="DownloadOriginState.Unknown"/> if this node may not connect to the origin.</param>
/// <param name="Detail">See <see cref="UpstreamCheckResult.Detail"/>.</param>
internal readonly record struct UpstreamProbeResult(DownloadOriginState State, string Detail = "");
