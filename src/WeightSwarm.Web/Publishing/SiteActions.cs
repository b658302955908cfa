using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Web.Dashboard;
using WeightSwarm.Web.Dashboard.Remedies;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Publishing;

/// <summary>Handles the buttons for a site that cannot be updated. Only the CLI can choose a site's folder.</summary>
internal sealed class SiteActions(SitePublisher publisher, CurrentRemedies offered) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapAction("retry-publishing", (_, _) =>
        {
            publisher.Retry();
            return Task.FromResult(DashboardActionResult.Overview);
        });
        app.MapAction("stop-publishing", async (form, stop) =>
        {
            await offered.RequireAsync(RemedyActionKind.StopPublishing, form, stop);
            await publisher.StopPublishingAsync(stop);
            return DashboardActionResult.Overview;
        });
    }
}
