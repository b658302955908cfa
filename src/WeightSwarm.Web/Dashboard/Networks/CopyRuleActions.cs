using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Networks;

/// <summary>Previews and carries out the remedy that changes the way in which copies count.</summary>
internal sealed class CopyRuleActions(NetworkCommandHandler network) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapAction("review-locations", (_, _) => Task.FromResult(DashboardActionResult.Show(RenderLocations())));
        app.MapAction("count-each-node", async (form, stop) => DashboardActionResult.FromNotes(
            form, "Saved", (await network.SetNetworkAsync(new() { Domains = "node" }, stop)).Notes));
    }

    private static DashboardPage RenderLocations() => ConfirmationPage.Render(
        "Count every node as a location?", Html.Of($"""
            <p>Do this only if all the machines are in different places. It also applies to nodes that join later.</p>
            <p class="loss">Copies in one home then count as several, although they can be lost together.</p>
            """),
        "count-each-node", "Count every node separately", Html.None);
}
