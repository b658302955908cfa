using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>Sends pages with security headers that stop browsers from loading content from other origins.</summary>
internal static class DashboardPageSender
{
    // No inline content, no other hosts, no framing.
    private const string ContentSecurityPolicy =
        "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; "
        + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    /// <summary>Renders and sends a page, or an error page on a <see cref="CommandException"/>.</summary>
    public static async Task SendAsync(HttpContext context, Func<CancellationToken, Task<DashboardPage>> page)
    {
        try
        {
            await SendAsync(context, await page(context.RequestAborted));
        }
        catch (CommandException e)
        {
            await SendErrorAsync(context, e);
        }
    }

    /// <summary>Runs a dashboard action and sends its page or redirect, or an error page.</summary>
    public static async Task ChangeAsync(HttpContext context, Func<CancellationToken, Task<DashboardActionResult>> work)
    {
        try
        {
            var result = await work(context.RequestAborted);
            if (result.Page is { } page)
            {
                await SendAsync(context, page with { IsOwner = true });
                return;
            }
            SetSecurityHeaders(context.Response);
            context.Response.StatusCode = StatusCodes.Status303SeeOther;
            context.Response.Headers.Location = $"{context.Request.PathBase}{result.Location}";
        }
        catch (CommandException e)
        {
            await SendErrorAsync(context, e);
        }
    }

    public static Task SendAsync(HttpContext context, int status, DashboardPage page)
    {
        page = page with { CanSignOut = DashboardSessions.IsSignedIn(context) };
        return SendHtmlAsync(context, status, PrefixLinks(context.Request.PathBase, page.Render().ToString()));
    }

    public static Task SendHtmlAsync(HttpContext context, int status, string html)
    {
        SetSecurityHeaders(context.Response);
        context.Response.StatusCode = status;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.ContentType = "text/html; charset=utf-8";
        return context.Response.WriteAsync(html, context.RequestAborted);
    }

    // Keep links under the path that the owner's cookie is scoped to. Untrusted text cannot match, because its quotes
    // are escaped.
    private static string PrefixLinks(PathString scope, string html) => !scope.HasValue ? html : html
        .Replace(" href=\"/", $" href=\"{scope}/", StringComparison.Ordinal)
        .Replace(" action=\"/", $" action=\"{scope}/", StringComparison.Ordinal);

    public static void SetSecurityHeaders(HttpResponse response)
    {
        response.Headers.ContentSecurityPolicy = ContentSecurityPolicy;
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.XFrameOptions = "DENY";
        // With "no-referrer", browsers would also hide the origin of the dashboard's own form posts.
        response.Headers["Referrer-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
    }

    /// <summary>Sends a page with status 200, or with the status that matches the error it shows.</summary>
    public static Task SendAsync(HttpContext context, DashboardPage page) => SendAsync(
        context,
        page.Problem?.Exit switch
        {
            null => StatusCodes.Status200OK,
            CommandExitCode.NotFound => StatusCodes.Status404NotFound,
            CommandExitCode.Usage => StatusCodes.Status400BadRequest,
            CommandExitCode.Refused => StatusCodes.Status403Forbidden,
            _ => StatusCodes.Status409Conflict,
        },
        page);

    private static Task SendErrorAsync(HttpContext context, CommandException reason) =>
        SendAsync(context, DashboardPage.FromError(reason, isOwner: false));
}
