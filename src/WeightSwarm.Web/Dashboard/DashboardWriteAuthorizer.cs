using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Authorises all dashboard requests other than GET and HEAD. They must come from a signed-in user and, to prevent
/// cross-site request forgery, from a form on this dashboard.
/// </summary>
internal sealed class DashboardWriteAuthorizer(DashboardAuthenticator authenticator, NodeStore store, Clock clock)
    : IHttpRouteProvider
{
    // The owner's forms can list a repository's files, or over 50,000 model ids.
    private const int MaxFormBytes = 16 << 10, MaxOwnerFormBytes = 4 << 20;

    private static readonly object _ownerKey = new(), _storeKey = new();

    public void Map(WebApplication app) => app.Use((context, next) =>
    {
        context.Items[_ownerKey] = authenticator.IsOwner(context.Request);
        context.Items[_storeKey] = store;
        if (context.GetEndpoint() is not RouteEndpoint) return next(context);
        if (HttpMethods.IsPost(context.Request.Method)) clock.ReportActivity();
        if (IsOwnerAction(context.Request))
            context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = MaxOwnerFormBytes;
        return FindError(context.Request) is { } error
            ? DashboardPageSender.SendAsync(context, DashboardPage.FromError(error)) : next(context);
    });

    /// <inheritdoc cref="StoreWritability.RunCommandAsync"/>
    public static Task RunActionAsync(HttpContext context, string name, Func<Task> action) =>
        IsQuery(name) ? action() : ((NodeStore)context.Items[_storeKey]!).Writability.RunCommandAsync(action);

    /// <summary>Whether the request comes from a signed-in user; false unless this middleware has seen it.</summary>
    public static bool IsOwner(HttpContext context) => context.Items[_ownerKey] is true;

    /// <summary>Returns this node's display name; empty unless this middleware has seen the request.</summary>
    public static string GetNodeName(HttpContext context) =>
        (context.Items[_storeKey] as NodeStore)?.Values.Name.Get() ?? "";

    /// <summary>Whether a request is a same-origin form post within the size limit.</summary>
    public static bool IsOwnForm(HttpRequest request) => FormOrigin.IsOwn(request)
        && request.HasFormContentType
        && request.ContentLength <= (IsOwnerAction(request) ? MaxOwnerFormBytes : MaxFormBytes);

    private static bool IsOwnerAction(HttpRequest request) =>
        IsOwner(request.HttpContext) && request.Path.StartsWithSegments("/do", StringComparison.Ordinal);

    // Actions that save nothing also run while the state folder cannot be written.
    private static bool IsQuery(string action) =>
        action is "invite" or "look-up" or "verify" or "reload-settings"
        || action.StartsWith("review-", StringComparison.Ordinal);

    private static CommandException? FindError(HttpRequest request)
    {
        if (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)) return null;
        if (!FormOrigin.IsOwn(request) || !request.HasFormContentType || request.ContentLength is null)
            return new CommandException(
                ErrorCode.NotThisPage,
                "the request did not come from this dashboard: make changes with its own buttons");
        if (!IsOwner(request.HttpContext))
            return new CommandException(
                ErrorCode.NotLetIn,
                "you are not signed in, or your 12-hour session has expired: run `weightswarm open` to sign in");
        return IsOwnForm(request) ? null : new CommandException(
            ErrorCode.Refused,
            "the form is too large for the dashboard: select fewer items, or use the command line");
    }
}
