using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Adding;
using WeightSwarm.Node.Api.Dashboard.Donating;
using WeightSwarm.Node.Api.Dashboard.Limits;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Dashboard.Models;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Export.Endpoint;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>
/// Handles the dashboard's buttons, under /do/, with the same handlers as the CLI commands.
/// <see cref="DashboardWriteAuthorizer"/> has authorised each request.
/// </summary>
internal sealed class DashboardActions(
    PauseHandler pausing, NetworkCommandHandler network, TestRestoreRunner testRestore,
    AddModelActions adding, AddModelPage addPage, DonationActions donations, DonatePage donatePage,
    BandwidthLimitActions limits, LimitsPage limitsPage, PinAndRemoveActions models,
    CopyCountAcknowledgement copyCount)
    : IHttpRouteProvider
{
    private delegate Task<T> FormHandler<T>(FormValues form, CancellationToken cancellation);

    public void Map(WebApplication app)
    {
        var owner = DashboardActionControls.Owner;
        MapChange(app, "pause", (form, stop) => pausing.PauseAsync(
            new PauseRequest { Seconds = ulong.TryParse(form["seconds"], out var seconds) ? seconds : 0 }, stop));
        MapChange(app, "resume", (_, stop) => pausing.ResumeAsync(stop));
        MapChange(app, "join", (form, stop) =>
            network.JoinNetworkAsync(new JoinNetworkRequest { Invite = form["invite"] }, stop));
        MapChange(app, "create", (form, stop) =>
            network.CreateNetworkAsync(new CreateNetworkRequest { Name = form["name"] }, stop));
        MapChange(app, "single-copy", (_, stop) => copyCount.AcknowledgeSingleCopyAsync(stop));
        MapChange(app, "few-copies", (_, stop) => copyCount.AcknowledgeFewCopiesAsync(stop));
        MapChange(app, "try-restore", (_, _) => testRestore.StartAsync());
        MapAction(app, "invite", async (_, stop) =>
            DashboardActionResult.Show(RenderInvitePage(await network.InviteAsync(stop))));

        MapAction(app, "look-up", adding.LookUpAsync, (form, _) => addPage.ReadAsync(owner, form));
        MapAction(app, "add", adding.AddAsync, (form, _) => addPage.ReadAsync(owner, form));
        MapAction(app, "cancel", (form, _) => adding.CancelAsync(form));
        MapAction(app, "donate", donations.DonateAsync, (form, _) => donatePage.ReadAsync(owner, form));
        MapAction(app, "take-back", donations.TakeBackAsync);
        MapAction(app, "limits", limits.SetAsync, (form, stop) => limitsPage.ReadAsync(owner, form, stop));
        MapAction(app, "schedule", limits.ScheduleAsync, (form, stop) => limitsPage.ReadAsync(owner, form, stop));
        MapAction(app, "unschedule", limits.UnscheduleAsync);
        MapAction(app, "pin", models.PinAsync);
        MapAction(app, "unpin", models.UnpinAsync);
        MapAction(app, "review-removal", models.ReviewRemovalAsync);
        MapAction(app, "remove", models.RemoveAsync);
        MapAction(app, "allow", models.AllowAsync);
    }

    /// <summary>Registers a form's POST route, which redirects to the overview page on success.</summary>
    private static void MapChange(WebApplication app, string name, Func<FormValues, CancellationToken, Task> work) =>
        MapAction(app, name, async (form, cancellation) =>
        {
            await work(form, cancellation);
            return DashboardActionResult.Overview;
        });

    /// <summary>
    /// Registers a form's POST route under /do/. After an error, <paramref name="retry"/> shows the form again as it
    /// was filled in.
    /// </summary>
    private static void MapAction(
        WebApplication app, string name, FormHandler<DashboardActionResult> work,
        FormHandler<DashboardPage>? retry = null) =>
        app.MapPost($"/do/{name}", context => DashboardPageSender.ChangeAsync(context, async cancellation =>
        {
            var form = new FormValues(await context.Request.ReadFormAsync(cancellation))
            {
                IsFromLocalScript =
                    !DashboardSessions.IsSignedIn(context) && !CrossSiteRequestDetector.IsBrowser(context.Request),
            };
            try
            {
                return await work(form, cancellation);
            }
            catch (Exception e) when (ControlErrorInterceptor.ToExpectedError(e) is { } error)
            {
                return DashboardActionResult.Show(retry is null ? DashboardPage.FromError(error, isOwner: true)
                    : await retry(form, cancellation) with { Problem = error });
            }
        }));

    private static DashboardPage RenderInvitePage(InviteReply reply) => new("Invite", Html.Of($"""
        <section class="answer well"><h1>Your invite</h1>
        <p class="lead">{(reply.Secret
            ? "This invite is a secret: whoever has it can join your private network and fetch every model, and it "
                + "cannot be revoked. Send it privately, and only to people you trust."
            : "Send it to someone at another location. Your network is public, so the invite is not a secret.")}</p>
        <textarea class="invite" readonly rows="5" aria-label="The invite">{reply.Invite}</textarea>
        <p>They run {ShellCommandMarkup.Inline("`weightswarm network join '…'`")}, with the invite between
        the quotes.</p>
        <p><a href="/">Back to the overview</a></p></section>
        """));
}
