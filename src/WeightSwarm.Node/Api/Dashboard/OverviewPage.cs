using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Adding;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Dashboard.Sections;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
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

/// <summary>Serves the overview page at /.</summary>
internal sealed class OverviewPage(
    StatusHandler status, ModelHealthHandler health, TrafficMeter traffic, TestRestoreRunner testRestore,
    ModelDownloadHandler downloads, DownloadTimeEstimator estimator, DashboardAuthenticator auth, Clock clock)
    : IHttpRouteProvider
{
    public void Map(WebApplication app) => app.MapGet("/", context => DashboardPageSender.SendAsync(
        context, async cancellation =>
            Render(await ReadAsync(cancellation), new DashboardActionControls(auth.IsOwner(context.Request)))));

    private async Task<OverviewPageData> ReadAsync(CancellationToken cancellation)
    {
        var node = await status.StatusAsync(cancellation);
        // A node that has just joined has no charter yet, and therefore no models.
        var models = node.Network?.CharterKnown != true ? new HealthReply()
            : await health.ReadAsync(new HealthRequest(), cancellation);
        return new OverviewPageData(node, models, clock.Time.GetLocalNow())
        {
            Uploaded = await traffic.GetTotalUploadAsync(cancellation),
            Jobs = estimator.Estimate(downloads.List().Jobs),
            IsTestRestoreRunning = testRestore.IsRunning,
        };
    }

    internal static DashboardPage Render(OverviewPageData data, DashboardActionControls controls)
    {
        var (node, models, now) = (data.Node, data.Models, data.Now);
        var held = ModelRow.ListHeld(models, node);
        // The status lists jobs among the fetches.
        var jobs = data.Jobs.Where(timed => timed.Job.EndedMs == 0)
            .Select(timed => (timed.Job.Model, timed.Job.Revision));
        var fetches = node.Fetches.Where(fetch => !jobs.Contains((fetch.Name, fetch.Revision))).ToList();
        return new DashboardPage(OverviewHeadlineSection.GetTitle(node), Html.Of($"""
            {(node.Network is null ? Html.None : QuickControlsSection.Render(node, controls))}
            {OverviewHeadlineSection.Render(node, held, controls, now)}
            {(node.Network is null ? GettingStartedSection.Render(node.Donations, controls) : Html.Of($"""
                <div class="cards" id="controls">
                {DonatedSpaceSection.Render(node.Donations, controls)}
                <section class="card adding" aria-labelledby="add"><h2 id="add">Add a model</h2>
                {AddModelForm.Render(controls, FormValues.None)}
                {DownloadJobsSection.RenderUnfinished(data.Jobs, controls)}</section>
                {TransferActivitySection.Render(node, fetches, controls, now)}
                </div>
                {StoredModelsSection.Render(held, controls, now)}
                <div class="cards" id="reports">
                {NodeContributionSection.Render(node, data.Uploaded, now)}
                {NetworkStatusSection.Render(node, controls)}
                {VerificationSection.Render(models, node.Reads, data.IsTestRestoreRunning, controls, now)}
                </div>
                """))}{UncataloguedModelsSection.Render(node.Unlisted, controls, now)}
            """))
        { IsOwner = controls.IsOwner };
    }
}
