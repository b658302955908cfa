using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Serves /password, which changes the remote dashboard's password. A remote user must enter the current one. A local
/// user need not, having signed in through the control socket, which can replace it anyway.
/// </summary>
internal sealed class PasswordPage(
    DashboardCredentials credentials, DashboardSessions sessions, PasswordChecker checker, SignInThrottle throttle)
    : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapPage("/password", (context, _) => Task.FromResult(Render(context)));
        app.MapPost("/do/password", new RequestDelegate(HandleAsync));
    }

    /// <exception cref="CommandException">The password and its repetition differ.</exception>
    public static string ReadNewPassword(FormValues form) => form.GetExact("password") == form.GetExact("repeated")
        ? form.GetExact("password") : throw new CommandException(ErrorCode.BadPassword, "the two passwords differ");

    private async Task HandleAsync(HttpContext context)
    {
        try
        {
            await ChangeAsync(context, await SignInPage.ReadFormAsync(context));
        }
        catch (CommandException e)
        {
            await DashboardPageSender.SendAsync(context, Render(context) with { Problem = e });
        }
    }

    private async Task ChangeAsync(HttpContext context, FormValues form)
    {
        var (wanted, current) = (ReadNewPassword(form), credentials.Password);
        var isRemote = DashboardSessions.IsSignedIn(context);
        if (isRemote && await CheckCurrentAsync(context, current, form.GetExact("current")) is { } rejection)
        {
            var problem = new CommandException(ErrorCode.BadPassword, rejection.Message);
            await DashboardPageSender.SendAsync(context, rejection.Status, Render(context) with { Problem = problem });
            return;
        }
        var password = credentials.ReplacePassword(current, wanted);
        throttle.Reset();
        if (isRemote) sessions.Renew(context, password);
        await DashboardPageSender.SendAsync(context, new DashboardPage("Password changed", Html.Of($"""
            <section class="answer well"><h1>The password is changed.</h1>
            <p class="lead">You are still signed in. Other browsers that used the old password are signed out.</p>
            <p><a href="/">Back to the overview</a></p></section>
            """))
        { RefreshSeconds = 0, IsOwner = true });
    }

    private async Task<PasswordRejection?> CheckCurrentAsync(HttpContext context, PasswordHash? current, string attempt)
    {
        var wrong = new PasswordRejection(
            StatusCodes.Status403Forbidden, "The current password is wrong, so nothing was changed.");
        if (current is null) return wrong;
        var rejection = await checker.CheckAsync(context, current, attempt);
        return rejection is null or { Status: StatusCodes.Status429TooManyRequests } ? rejection : wrong;
    }

    private DashboardPage Render(HttpContext context) => new("Password", Html.Of($"""
        <h1 class="title">Password</h1>
        <div class="stack">
        <section class="card" aria-label="Change the password">
        <p>The password is for signing in to this dashboard from other machines.</p>
        {RenderForm(context)}
        </section>
        </div>
        """))
    { RefreshSeconds = 0, IsOwner = DashboardWriteAuthorizer.IsOwner(context) };

    private Html RenderForm(HttpContext context)
    {
        var controls = new DashboardActionControls(DashboardWriteAuthorizer.IsOwner(context));
        if (controls.IsOwner && credentials.PasswordFile is { Length: > 0 } file)
            return Html.Of($"""
                <p>It cannot be changed here, because it comes from the file <bdi class="path">{file}</bdi>, which is
                set by <bdi class="path">{credentials.PasswordFileSource}</bdi>. Edit that file, then restart the node
                or run {ShellCommandMarkup.Inline("`weightswarm config reload`")}.</p>
                """);
        var current = !DashboardSessions.IsSignedIn(context) ? Html.None : Html.Of($"""
            <label>Current password<input type="password" name="current" autocomplete="current-password"
                required></label>
            """);
        return controls.Form("password", "Change the password", "weightswarm dashboard password", Html.Of($"""
            <div class="fields">{current}
            <label>New password, at least {DashboardCredentials.MinLength} characters<input type="password"
                name="password" autocomplete="new-password" required
                minlength="{DashboardCredentials.MinLength}"></label>
            <label>Repeat it<input type="password" name="repeated" autocomplete="new-password" required></label></div>
            """));
    }
}
