using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Adding;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Dashboard.Sections;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>Serves the overview page at /.</summary>
internal sealed class OverviewPage(
    StatusHandler status, ModelHealthHandler health, TrafficMeter traffic, TestRestoreRunner trial,
    ModelDownloadHandler downloads, DownloadTimeEstimator estimator, DashboardAuthenticator pass, Clock clock)
    : IHttpRouteProvider
{
    public void Map(WebApplication app) => app.MapGet("/", context => DashboardPageSender.SendAsync(
        context, async cancellation =>
            Render(await ReadAsync(cancellation), new DashboardActionControls(pass.IsOwner(context.Request)))));

    private async Task<OverviewPageData> ReadAsync(CancellationToken cancellation)
    {
        var node = await status.StatusAsync(new StatusRequest(), cancellation);
        // A node that has just joined has no charter yet, and therefore no models.
        var models = node.Network?.CharterKnown != true ? new HealthReply()
            : await health.ReadAsync(new HealthRequest(), cancellation);
        return new OverviewPageData(node, models, clock.Time.GetLocalNow())
        {
            Given = await traffic.GetTotalUploadAsync(cancellation),
            Jobs = estimator.Estimate((await downloads.ListAsync()).Jobs),
            IsTestRestoreRunning = trial.IsRunning,
        };
    }

    internal static DashboardPage Render(OverviewPageData data, DashboardActionControls change)
    {
        var (node, models, now) = (data.Node, data.Models, data.Now);
        var held = ModelRow.ListHeld(models, node);
        // The status lists jobs among the fetches.
        var jobs = data.Jobs.Where(timed => timed.Job.EndedMs == 0)
            .Select(timed => (timed.Job.Model, timed.Job.Revision));
        var fetches = node.Fetches.Where(fetch => !jobs.Contains((fetch.Name, fetch.Revision))).ToList();
        return new DashboardPage(OverviewHeadlineSection.GetTitle(node), Html.Of($"""
            {(node.Network is null ? Html.None : QuickControlsSection.Render(node, change))}
            {OverviewHeadlineSection.Render(node, held, change, now)}
            {(node.Network is null ? GettingStartedSection.Render(node.Donations, change) : Html.Of($"""
                <div class="cards" id="controls">
                {DonatedSpaceSection.Render(node.Donations, change)}
                <section class="card adding" aria-labelledby="add"><h2 id="add">Add a model</h2>
                {AddModelForm.Render(change, FormValues.None)}
                {DownloadJobsSection.RenderUnfinished(data.Jobs, change)}</section>
                {TransferActivitySection.Render(node, fetches, change, now)}
                </div>
                {StoredModelsSection.Render(held, change, now)}
                <div class="cards" id="reports">
                {ContributionSection.Render(node, data.Given, now)}
                {NetworkStatusSection.Render(node, change)}
                {VerificationSection.Render(models, node.Reads, data.IsTestRestoreRunning, change, now)}
                </div>
                """))}{UncataloguedModelsSection.Render(node.Unlisted, change, now)}
            """))
        { IsOwner = change.IsOwner };
    }
}
