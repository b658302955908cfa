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
    StatusHandler status, HealthReader health, TrafficMeter traffic, TestRestoreRunner trial, OwnerAuthenticator pass,
    Clock clock)
    : IWebPart
{
    /// <inheritdoc/>
    public void Map(WebApplication app) => app.MapGet("/", context => PageResponse.SendAsync(
        context, async cancellation =>
            Render(await ReadAsync(cancellation), new ActionControls(pass.IsOwner(context.Request)))));

    private async Task<OverviewData> ReadAsync(CancellationToken cancellation)
    {
        var node = await status.StatusAsync(new StatusRequest(), cancellation);
        // A node that has just joined has no charter yet, and therefore no models.
        var models = node.Network?.CharterKnown != true ? new HealthReply()
            : await health.ReadAsync(new HealthRequest(), cancellation);
        return new OverviewData(node, models, clock.Time.GetLocalNow())
        {
            Given = await traffic.GetTotalUploadAsync(cancellation),
            IsTestRestoreRunning = trial.IsRunning,
        };
    }

    /// <summary>Renders the page.</summary>
    internal static Page Render(OverviewData data, ActionControls change)
    {
        var (node, models, now) = (data.Node, data.Models, data.Now);
        return new Page(HeadlineSection.GetTitle(node), Html.Of($"""
            {HeadlineSection.Render(node, models, change, now)}
            {(node.Network is null ? GettingStartedSection.Render(node.Donations, change) : Html.Of($"""
                {ModelsSection.Render(models, node.Reads, now)}
                <div class="cards">
                {DiskSection.Render(node.Donations, change)}
                {ActivitySection.Render(node, change, now)}
                {ContributionSection.Render(node, data.Given, now)}
                {NetworkSection.Render(node, change)}
                {ChecksSection.Render(models, node.Reads, data.IsTestRestoreRunning, change, now)}
                </div>
                """))}{UnlistedSection.Render(node.Unlisted)}
            """))
        { IsOwner = change.IsOwner };
    }
}
