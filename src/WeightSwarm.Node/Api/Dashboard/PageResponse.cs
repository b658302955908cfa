using Microsoft.AspNetCore.Http;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>How a page leaves: with rules that keep a browser from taking anything into it from
/// elsewhere.</summary>
internal static class PageResponse
{
    // Nothing inline, nothing from other hosts, and no page that shows this one inside itself.
    private const string Rules =
        "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; "
        + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    /// <summary>Sends a page, or why it cannot be made.</summary>
    /// <param name="context">Who asks.</param>
    /// <param name="page">Makes the page; a <see cref="ControlException"/> becomes a page that says so.</param>
    public static async Task SendAsync(HttpContext context, Func<CancellationToken, Task<Page>> page)
    {
        try
        {
            await SendAsync(context, StatusCodes.Status200OK, await page(context.RequestAborted));
        }
        catch (ControlException e)
        {
            await RefuseAsync(context, e);
        }
    }

    /// <summary>Changes something, and leads back to the overview; or says why it cannot be done.</summary>
    public static async Task ChangeAsync(HttpContext context, Func<CancellationToken, Task> work)
    {
        try
        {
            await work(context.RequestAborted);
            Guard(context.Response);
            context.Response.StatusCode = StatusCodes.Status303SeeOther;
            context.Response.Headers.Location = $"{context.Request.PathBase}/";
        }
        catch (ControlException e)
        {
            await RefuseAsync(context, e);
        }
    }

    /// <summary>Sends a page that is there.</summary>
    public static Task SendAsync(HttpContext context, int status, Page page)
    {
        Guard(context.Response);
        context.Response.StatusCode = status;
        context.Response.Headers.CacheControl = "no-store";
        context.Response.ContentType = "text/html; charset=utf-8";
        return context.Response.WriteAsync(
            KeepBelow(context.Request.PathBase, page.Whole().ToString()), context.RequestAborted);
    }

    // The owner's cookie is sent only below its own path. Text from others cannot match: its quotes are escaped.
    private static string KeepBelow(PathString scope, string html) => !scope.HasValue ? html : html
        .Replace(" href=\"/", $" href=\"{scope}/", StringComparison.Ordinal)
        .Replace(" action=\"/", $" action=\"{scope}/", StringComparison.Ordinal);

    /// <summary>The headers of everything that is sent to a browser.</summary>
    public static void Guard(HttpResponse response)
    {
        response.Headers.ContentSecurityPolicy = Rules;
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.XFrameOptions = "DENY";
        // With none at all browsers would not say either that a button was on these pages.
        response.Headers["Referrer-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
    }

    private static Task RefuseAsync(HttpContext context, ControlException reason) => SendAsync(
        context,
        reason.Exit switch
        {
            ControlExit.NotFound => StatusCodes.Status404NotFound,
            ControlExit.Usage => StatusCodes.Status400BadRequest,
            ControlExit.Refused => StatusCodes.Status403Forbidden,
            _ => StatusCodes.Status409Conflict,
        },
        new Page("Not done", Html.Of($"""
            <section class="answer care"><h1>That did not work.</h1>
            <p class="lead">{Commands.In(Sentence(reason.Message))}</p>
            <p><a href="/">Back to the overview</a></p></section>
            """)));

    /// <summary>The message of a verb, which follows a program's name on the terminal, by itself.</summary>
    private static string Sentence(string message) =>
        message.Length == 0 ? "" : $"{char.ToUpperInvariant(message[0])}{message[1..].TrimEnd('.')}.";
}
