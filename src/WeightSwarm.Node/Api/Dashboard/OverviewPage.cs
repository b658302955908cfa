using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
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
    DashboardAuthenticator pass, Clock clock)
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
            IsTestRestoreRunning = trial.IsRunning,
        };
    }

    internal static DashboardPage Render(OverviewPageData data, DashboardActionControls change)
    {
        var (node, models, now) = (data.Node, data.Models, data.Now);
        return new DashboardPage(OverviewHeadlineSection.GetTitle(node), Html.Of($"""
            {OverviewHeadlineSection.Render(node, models, change, now)}
            {(node.Network is null ? GettingStartedSection.Render(node.Donations, change) : Html.Of($"""
                {StoredModelsSection.Render(models, node.Reads, now)}
                <div class="cards">
                {DonatedSpaceSection.Render(node.Donations, change)}
                {TransferActivitySection.Render(node, change, now)}
                {ContributionSection.Render(node, data.Given, now)}
                {NetworkStatusSection.Render(node, change)}
                {VerificationSection.Render(models, node.Reads, data.IsTestRestoreRunning, change, now)}
                </div>
                """))}{UncataloguedModelsSection.Render(node.Unlisted)}
            """))
        { IsOwner = change.IsOwner };
    }
}
