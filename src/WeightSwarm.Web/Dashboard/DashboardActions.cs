using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Settings;
using WeightSwarm.Control.Traffic;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Handles the overview's buttons, under /do/, with the same handlers as the CLI commands.
/// <see cref="DashboardWriteAuthorizer"/> has authorised each request.
/// </summary>
internal sealed class DashboardActions(
    PauseHandler pauses, NetworkCommandHandler network, DeclineDonationHandler donation, TestRestoreRunner testRestore,
    CopyCountAcknowledgement copyCount) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        MapChange(app, "pause", (form, stop) => pauses.PauseAsync(
            new PauseRequest { Seconds = ulong.TryParse(form["seconds"], out var seconds) ? seconds : 0 }, stop));
        MapChange(app, "resume", (_, stop) => pauses.ResumeAsync(stop));
        MapChange(app, "decline-donation", (_, stop) => donation.DeclineAsync(stop));
        MapAcknowledgement(app, "single-copy", copyCount.AcknowledgeSingleCopyAsync, copyCount.WithdrawSingleCopy);
        MapAcknowledgement(app, "few-copies", copyCount.AcknowledgeFewCopiesAsync, copyCount.WithdrawFewCopies);
        MapChange(app, "try-restore", (_, _) => testRestore.StartAsync());
        app.MapAction("invite", async (form, stop) =>
            DashboardActionResult.Show(InvitePage.Render(await network.InviteAsync(stop), form["at"])));
    }

    private static void MapAcknowledgement(
        WebApplication app, string name, Func<CancellationToken, Task> acknowledge, Action undo) =>
        MapChange(app, name, async (form, cancellation) =>
        {
            if (form[RemedyMarkup.ValueField] == "undo") undo();
            else await acknowledge(cancellation);
        });

    /// <summary>Registers a form's POST route, which redirects to the overview page on success.</summary>
    private static void MapChange(WebApplication app, string name, Func<FormValues, CancellationToken, Task> work) =>
        app.MapAction(name, async (form, cancellation) =>
        {
            await work(form, cancellation);
            return DashboardActionResult.Overview;
        });
}
