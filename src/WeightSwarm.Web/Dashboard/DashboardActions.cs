using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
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
    PauseHandler pauses, NetworkCommandHandler network, JoinNetworkHandler joins, TestRestoreRunner testRestore,
    CopyCountAcknowledgement copyCount) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        MapChange(app, "pause", (form, stop) => pauses.PauseAsync(
            new PauseRequest { Seconds = ulong.TryParse(form["seconds"], out var seconds) ? seconds : 0 }, stop));
        MapChange(app, "resume", (_, stop) => pauses.ResumeAsync(stop));
        app.MapAction("join", JoinAsync);
        MapChange(app, "create", (form, stop) => joins.CreateNetworkAsync(
            new CreateNetworkRequest { Name = form["name"], Private = form.Has("private") }, stop));
        MapChange(app, "single-copy", (_, stop) => copyCount.AcknowledgeSingleCopyAsync(stop));
        MapChange(app, "few-copies", (_, stop) => copyCount.AcknowledgeFewCopiesAsync(stop));
        MapChange(app, "try-restore", (_, _) => testRestore.StartAsync());
        app.MapAction("invite", async (_, stop) =>
            DashboardActionResult.Show(InvitePage.Render(await network.InviteAsync(stop))));
    }

    private async Task<DashboardActionResult> JoinAsync(FormValues form, CancellationToken cancellation)
    {
        var request = new JoinNetworkRequest { Invite = form["invite"] };
        if (form["at"].Length > 0) request.At.Add(form["at"]);
        var reply = await joins.JoinNetworkAsync(request, cancellation);
        return DashboardActionResult.FromNotes(form, "Joined, but not connected yet", [.. reply.Join?.Advice ?? []]);
    }

    /// <summary>Registers a form's POST route, which redirects to the overview page on success.</summary>
    private static void MapChange(WebApplication app, string name, Func<FormValues, CancellationToken, Task> work) =>
        app.MapAction(name, async (form, cancellation) =>
        {
            await work(form, cancellation);
            return DashboardActionResult.Overview;
        });
}
