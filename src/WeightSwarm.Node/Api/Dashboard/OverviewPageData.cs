using WeightSwarm.Node.Api.Dashboard.Adding;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>The data shown on the overview page. <c>Models</c> is empty if nothing is known yet.</summary>
internal sealed record OverviewPageData(StatusReply Node, HealthReply Models, DateTimeOffset Now)
{
    /// <summary>The total amount that this node has uploaded to peers.</summary>
    public UploadTotal Uploaded { get; init; } = new(0, 0);

    public IReadOnlyList<JobWithTransferRate> Jobs { get; init; } = [];

    public bool IsTestRestoreRunning { get; init; }
}
