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
    StatusVerbs status, HealthReader health, Traffic traffic, TrialRestore trial, OwnerPass pass, Clock clock)
    : IWebPart
{
    /// <inheritdoc/>
    public void Map(WebApplication app) => app.MapGet("/", context => PageResponse.SendAsync(
        context, async cancellation => Of(await ReadAsync(cancellation), new Change(pass.IsOwner(context.Request)))));

    private async Task<OverviewFacts> ReadAsync(CancellationToken cancellation)
    {
        var node = await status.StatusAsync(new StatusRequest(), cancellation);
        // A node that has just joined has no charter yet, and therefore no models.
        var models = node.Network?.CharterKnown != true ? new HealthReply()
            : await health.ReadAsync(new HealthRequest(), cancellation);
        return new OverviewFacts(node, models, clock.Time.GetLocalNow())
        {
            Given = await traffic.GivenAsync(cancellation),
            IsTrying = trial.IsRunning,
        };
    }

    /// <summary>Renders the page.</summary>
    internal static Page Of(OverviewFacts facts, Change change)
    {
        var (node, models, now) = (facts.Node, facts.Models, facts.Now);
        return new Page(AnswerSection.Title(node), Html.Of($"""
            {AnswerSection.Of(node, models, change, now)}
            {(node.Network is null ? BeginSection.Of(node.Donations, change) : Html.Of($"""
                {ModelsSection.Of(models, node.Reads, now)}
                <div class="cards">
                {DiskSection.Of(node.Donations, change)}
                {NowSection.Of(node, change, now)}
                {GivenSection.Of(node, facts.Given, now)}
                {NetworkSection.Of(node, change)}
                {ChecksSection.Of(models, node.Reads, facts.IsTrying, change, now)}
                </div>
                """))}{UnlistedSection.Render(node.Unlisted)}
            """))
        { IsOwner = change.IsOwner };
    }
}
