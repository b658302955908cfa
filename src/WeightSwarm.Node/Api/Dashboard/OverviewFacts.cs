using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>What the overview shows.</summary>
/// <param name="Node">What <c>status</c> says.</param>
/// <param name="Models">What <c>health</c> says; empty while nothing is known.</param>
/// <param name="Now">The local time.</param>
internal sealed record OverviewFacts(StatusReply Node, HealthReply Models, DateTimeOffset Now)
{
    /// <summary>What was sent to others in all.</summary>
    public Given Given { get; init; } = new(0, 0);

    /// <summary>A trial restore runs.</summary>
    public bool IsTrying { get; init; }
}
