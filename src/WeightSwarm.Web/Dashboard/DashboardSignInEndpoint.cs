using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Handles the sign-in link from <c>weightswarm open</c>: exchanges the key in the URL for a cookie and removes the key
/// from the address bar.
/// </summary>
internal sealed class DashboardSignInEndpoint(DashboardAuthenticator authenticator) : IHttpRouteProvider
{
    public void Map(WebApplication app) => app.Use((context, next) =>
        GetLinkKey(context.Request) is { } key ? SignInAsync(context, key) : next(context));

    /// <summary>Returns the key if the request is for a sign-in link, and null otherwise.</summary>
    public static string? GetLinkKey(HttpRequest request) =>
        request.Path == "/" && request.Query[DashboardAuthenticator.KeyName] is [{ Length: > 0 } key] ? key : null;

    private Task SignInAsync(HttpContext context, string key)
    {
        if (authenticator.SignIn(context, key) is not { } scope)
            return DashboardPageSender.SendAsync(
                context, StatusCodes.Status403Forbidden, new DashboardPage("Link expired", Html.Of($"""
                <section class="answer care"><h1>This link is no longer valid.</h1>
                <p class="lead">A link works once, for ten minutes. {ShellCommandMarkup.Inline("`weightswarm open`")}
                creates a new one. You can <a href="/">view the dashboard read-only</a> without it.</p></section>
                """))
                { RefreshSeconds = 0 });
        // An HTTP redirect would count as part of the referring site's navigation, and omit the cookie.
        context.Response.Headers["Refresh"] = $"0; url={scope}/";
        return DashboardPageSender.SendAsync(
            context, StatusCodes.Status200OK, new DashboardPage("Signed in", Html.Of($"""
            <section class="answer well"><h1>Signed in</h1>
            <p class="lead"><a href="{scope}/">Go to the overview</a></p></section>
            """))
            // A refresh would use the key a second time.
            { RefreshSeconds = 0 });
    }
}
