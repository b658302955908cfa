using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using WeightSwarm.Control.Server;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Sends pages with security headers that stop browsers from loading content from other origins.</summary>
internal static class DashboardPageSender
{
    // No inline content, no other hosts, no framing.
    private const string ContentSecurityPolicy =
        "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; "
        + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    // The size of a form is limited already.
    private static readonly FormOptions _formLimits = new() { ValueCountLimit = int.MaxValue };

    public delegate Task<T> FormHandler<T>(FormValues form, CancellationToken cancellation);

    /// <summary>Serves a page, or an error page on a <see cref="CommandException"/>.</summary>
    public static void MapPage(
        this WebApplication app, string path, Func<HttpContext, DashboardActionControls, Task<DashboardPage>> read) =>
        app.MapGet(path, context => RespondAsync(context, async () =>
        {
            var controls = new DashboardActionControls(DashboardWriteAuthorizer.IsOwner(context));
            return DashboardActionResult.Show(await read(context, controls));
        }));

    /// <summary>
    /// Registers a form's POST route under /do/. After an error, <paramref name="retry"/> shows the form again as it
    /// was filled in.
    /// </summary>
    public static void MapAction(
        this WebApplication app, string name, FormHandler<DashboardActionResult> work,
        FormHandler<DashboardPage>? retry = null) =>
        app.MapPost($"/do/{name}", context => RespondAsync(context, async () =>
        {
            var cancellation = context.RequestAborted;
            var form = new FormValues(await context.Request.ReadFormAsync(_formLimits, cancellation))
            {
                IsFromLocalScript =
                    !DashboardSessions.IsSignedIn(context) && !CrossSiteRequestDetector.IsBrowser(context.Request),
            };
            try
            {
                var result = DashboardActionResult.Overview;
                await DashboardWriteAuthorizer.RunActionAsync(
                    context, name, async () => result = await work(form, cancellation));
                return result;
            }
            catch (Exception e) when (ControlService.ToExpectedError(e) is { } error)
            {
                return DashboardActionResult.Show(retry is null ? DashboardPage.FromError(error)
                    : await retry(form, cancellation) with { Problem = error });
            }
        }));

    public static void Redirect(HttpContext context, string path)
    {
        SetSecurityHeaders(context.Response);
        context.Response.StatusCode = StatusCodes.Status303SeeOther;
        context.Response.Headers.Location = $"{context.Request.PathBase}{path}";
    }

    /// <summary>Sends a page. If it answers the owner's form, a browser is redirected to it.</summary>
    public static Task SendAsync(HttpContext context, int status, DashboardPage page)
    {
        if (HttpMethods.IsPost(context.Request.Method) && CrossSiteRequestDetector.WantsPage(context.Request)
            && DashboardWriteAuthorizer.IsOwner(context) && context.Features.Get<FormReplyStore>() is { } replies)
        {
            Redirect(context, replies.Add(context.Request, status, page));
            return Task.CompletedTask;
        }
        page = page with
        {
            CanSignOut = DashboardSessions.IsSignedIn(context),
            NodeName = DashboardWriteAuthorizer.GetNodeName(context),
        };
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
        .Replace(" formaction=\"/", $" formaction=\"{scope}/", StringComparison.Ordinal)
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
        page.Problem?.ExitCode switch
        {
            null => StatusCodes.Status200OK,
            ExitCode.NotFound => StatusCodes.Status404NotFound,
            ExitCode.Usage => StatusCodes.Status400BadRequest,
            ExitCode.Refused => StatusCodes.Status403Forbidden,
            _ => StatusCodes.Status409Conflict,
        },
        page);

    private static async Task RespondAsync(HttpContext context, Func<Task<DashboardActionResult>> work)
    {
        try
        {
            var result = await work();
            if (result.Page is not { } page) Redirect(context, result.Location);
            else await SendAsync(context, page with { IsOwner = DashboardWriteAuthorizer.IsOwner(context) });
        }
        catch (CommandException e)
        {
            await SendAsync(context, DashboardPage.FromError(e));
        }
    }
}
