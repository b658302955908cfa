using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>The data shown on the overview page.</summary>
/// <param name="Node">The result of <c>status</c>.</param>
/// <param name="Models">The result of <c>health</c>; empty if nothing is known yet.</param>
/// <param name="Now">The local time.</param>
internal sealed record OverviewPageData(StatusReply Node, HealthReply Models, DateTimeOffset Now)
{
    /// <summary>The total amount that this node has uploaded to peers.</summary>
    public UploadTotal Given { get; init; } = new(0, 0);

    /// <summary>Whether a test restore is running.</summary>
    public bool IsTestRestoreRunning { get; init; }
}
