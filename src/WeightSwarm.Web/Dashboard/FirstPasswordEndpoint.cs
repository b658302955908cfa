using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Answers for the remote dashboard while it has no password. The link in a container's log leads to a form that sets
/// one; every other request is refused.
/// </summary>
internal sealed class FirstPasswordEndpoint(DashboardCredentials credentials, DashboardSessions sessions)
{
    /// <summary>Whether there is a link that sets the password.</summary>
    public bool IsOpen => credentials.SetupKey is not null;

    public Task HandleAsync(HttpContext context)
    {
        if (DashboardSignInEndpoint.GetLinkKey(context.Request) is not { } key || !credentials.IsSetupKey(key))
            return RejectAsync(context);
        if (!HttpMethods.IsPost(context.Request.Method))
            return SignInPage.SendFirstPasswordFormAsync(context, StatusCodes.Status200OK, key, "");
        FormOrigin.SetProven(context, FormOrigin.GetSent(context.Request));
        if (DashboardWriteAuthorizer.IsOwnForm(context.Request)) return SetPasswordAsync(context, key);
        return SignInPage.SendFirstPasswordFormAsync(
            context, StatusCodes.Status403Forbidden, key, RemoteSignInEndpoint.ExplainForeignForm(context));
    }

    private async Task SetPasswordAsync(HttpContext context, string key)
    {
        var form = await SignInPage.ReadFormAsync(context);
        try
        {
            if (credentials.SetFirstPassword(key, PasswordPage.ReadNewPassword(form)) is { } password)
                await SignInPage.SendSignedInAsync(context, sessions.Start(context, password));
            else await RejectAsync(context);
        }
        catch (CommandException e)
        {
            await SignInPage.SendFirstPasswordFormAsync(
                context, StatusCodes.Status400BadRequest, key, $"{SentenceFormatter.Capitalise(e.Message)}.");
        }
    }

    private Task RejectAsync(HttpContext context) => DashboardRoutes.RejectAsync(
        context, StatusCodes.Status503ServiceUnavailable,
        "this dashboard is closed until it has a password: " +
        (IsOpen ? "open the latest link in the container's log, or " : "") +
        "run 'weightswarm dashboard password' on the node");
}
