using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Web.Http;

/// <summary>
/// Decides whether a form was submitted from the dashboard's own pages. A reverse proxy may change the scheme, host and
/// port that the server sees, so comparing those with the Origin header is not enough.
/// </summary>
internal static class FormOrigin
{
    private static readonly object _siteKey = new(), _provenKey = new();

    private sealed record Site(Func<string, bool> IsKnownHost, Uri? Url);

    /// <summary>Records the host names that a request's server accepts, and its configured URL, if any.</summary>
    public static void SetSite(HttpContext context, Func<string, bool> isKnownHost, Uri? url) =>
        context.Items[_siteKey] = new Site(isKnownHost, url);

    /// <summary>Records an origin that has shown a secret which other origins cannot read; empty for none.</summary>
    public static void SetProven(HttpContext context, string origin) => context.Items[_provenKey] = origin;

    /// <summary>Returns the Origin header; empty unless it is an HTTP or HTTPS origin.</summary>
    public static string GetSent(HttpRequest request) => Parse(request) is null ? "" : $"{request.Headers.Origin}";

    /// <summary>Returns the origin that the server sees, without the default port that a proxy may add.</summary>
    public static string GetSeen(HttpRequest request) => request.Host.Port == (request.IsHttps ? 443 : 80)
        ? $"{request.Scheme}://{new HostString(request.Host.Host)}" : $"{request.Scheme}://{request.Host}";

    public static bool IsOwn(HttpRequest request)
    {
        // Pages cannot set this header, but browsers send it only over HTTPS and to loopback.
        var fetchSite = request.Headers["Sec-Fetch-Site"].ToString();
        if (fetchSite is "same-site" or "cross-site") return false;
        if (Parse(request) is not { } origin) return false;

        var (sent, items) = (GetSent(request), request.HttpContext.Items);
        var proven = items[_provenKey] as string ?? "";
        // If a proxy drops the port, the origin that the server sees is another application's.
        var mayLackPort = request.Host.Port is null && proven.Length > 0 && proven != sent;
        if (sent == GetSeen(request) && !mayLackPort) return true;

        // A proxy that replaces the Host header hides DNS rebinding from the server's own check.
        if (items[_siteKey] is not Site site || !site.IsKnownHost(origin.Host)) return false;
        var isConfigured = site.Url is { } url
            && (url.Scheme, url.IdnHost, url.Port) == (origin.Scheme, origin.IdnHost, origin.Port);
        return fetchSite == "same-origin" || isConfigured || sent == proven;
    }

    private static Uri? Parse(HttpRequest request) =>
        Uri.TryCreate(request.Headers.Origin.ToString(), UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" } ? url : null;
}
