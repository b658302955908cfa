using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Networks;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Networks;

/// <summary>Previews and carries out the remedies that change a target, or the way in which copies count.</summary>
internal sealed class CopyRuleActions(NetworkCommandHandler network, ModelLookup lookup) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapAction("review-copies", ReviewCopiesAsync);
        app.MapAction("copies", SetCopiesAsync);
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

    private async Task<DashboardActionResult> ReviewCopiesAsync(FormValues form, CancellationToken cancellation)
    {
        var copies = Plural.Format(SettingsPage.ParseCopies(form[RemedyMarkup.ValueField]), "copy", "copies");
        var ids = form.GetAll(RemedyMarkup.SubjectField);
        List<string> names = [];
        foreach (var id in ids) names.Add((await lookup.FindEntriesAsync(id, cancellation))[0].Model);
        var subject = names.Count > 0 ? string.Join(", ", names)
            : "every model without its own target, including those added later";
        return DashboardActionResult.Show(ConfirmationPage.Render(
            $"Set the target to {copies}?", Html.Of($"""
                <p>The network then keeps {copies} of {subject}.</p>
                <p class="loss">With a lower target, nodes may delete the surplus copies.</p>
                """),
            "copies", $"Set the target to {copies}", Html.Of($"""
                {ConfirmationPage.RenderSubjects(ids)}
                {DashboardActionControls.Hidden(RemedyMarkup.ValueField, form[RemedyMarkup.ValueField])}
                """)));
    }

    private async Task<DashboardActionResult> SetCopiesAsync(FormValues form, CancellationToken cancellation)
    {
        var copies = SettingsPage.ParseCopies(form[RemedyMarkup.ValueField]);
        var ids = form.GetAll(RemedyMarkup.SubjectField);
        List<string> notes = [];
        if (ids.Count == 0)
            notes.AddRange((await network.SetNetworkAsync(new() { Copies = copies }, cancellation)).Notes);
        foreach (var id in ids)
        {
            var reply = await network.SetModelCopiesAsync(new() { Model = id, Copies = copies }, cancellation);
            notes.AddRange(reply.Notes);
        }
        return DashboardActionResult.FromNotes(form, "Saved", [.. notes.Distinct()]);
    }
}
