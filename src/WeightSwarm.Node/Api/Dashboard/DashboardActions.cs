using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>Handles the dashboard's buttons, under /do/, with the same handlers as the CLI commands.</summary>
internal sealed class DashboardActions(
    DashboardAuthenticator pass, PauseHandler pausing, DonatedSpaceHandler donations, NetworkCommandHandler network,
    TestRestoreRunner trial) : IHttpRouteProvider
{
    private const int MaxFormBytes = 16 * 1024;

    public void Map(WebApplication app)
    {
        MapAction(app, "pause", (form, stop) =>
            pausing.PauseAsync(new PauseRequest { Seconds = ParseNumber(form, "seconds") }, stop));
        MapAction(app, "resume", (_, stop) => pausing.ResumeAsync(stop));
        MapAction(app, "donate", (form, stop) => donations.DonateAsync(
            new DonateRequest { Bytes = ParseSize(form, "size"), Path = form["path"].ToString().Trim() }, stop));
        MapAction(app, "take-back", (form, stop) =>
            donations.DonateAsync(new DonateRequest { Path = form["path"].ToString() }, stop));
        MapAction(app, "join", (form, stop) =>
            network.JoinNetworkAsync(new JoinNetworkRequest { Invite = form["invite"].ToString() }, stop));
        MapAction(app, "create", (form, stop) =>
            network.CreateNetworkAsync(new CreateNetworkRequest { Name = form["name"].ToString().Trim() }, stop));
        MapAction(app, "try-restore", (_, _) => trial.StartAsync());
        app.MapPost("/do/invite", context => DashboardPageSender.SendAsync(context, async cancellation =>
        {
            Authorize(context.Request);
            return RenderInvitePage(await network.InviteAsync(new InviteRequest(), cancellation));
        }));
    }

    private void MapAction(WebApplication app, string name, Func<IFormCollection, CancellationToken, Task> work) =>
        app.MapPost($"/do/{name}", context => DashboardPageSender.ChangeAsync(context, async cancellation =>
        {
            Authorize(context.Request);
            await work(await context.Request.ReadFormAsync(cancellation), cancellation);
        }));

    /// <summary>Rejects requests that are cross-origin or not signed in.</summary>
    private void Authorize(HttpRequest request)
    {
        var own = $"{request.Scheme}://{request.Host}";
        if (request.Headers.Origin != own || !request.HasFormContentType
            || request.ContentLength is not <= MaxFormBytes)
            throw new ControlException(ControlExit.Refused, "not-this-page",
                "changes can be made only with the buttons on this dashboard");
        if (!pass.IsOwner(request))
            throw new ControlException(ControlExit.Refused, "not-let-in",
                "you are not signed in, or your 12-hour session has expired: run `weightswarm open` to sign in");
    }

    private static ulong ParseNumber(IFormCollection form, string name) =>
        ulong.TryParse(form[name], out var number) ? number : 0;

    private static ulong ParseSize(IFormCollection form, string name)
    {
        var text = form[name].ToString().Trim();
        if (ByteSize.TryParseUnsigned(text, out var bytes) && bytes > 0) return bytes;
        throw ControlException.Usage("bad-size", $"'{text}' is not a valid size: use a value such as 500 GB or 1.5 TB");
    }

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
