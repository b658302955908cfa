using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Export.Endpoint;

/// <summary>Recognises requests that a web page on another site makes through the user's browser.</summary>
public static class CrossSiteRequestDetector
{
    private const string FetchSite = "Sec-Fetch-Site";

    /// <summary>
    /// Whether the headers show that a web page on another origin sent the request. Another port on this host counts as
    /// another origin.
    /// </summary>
    internal static bool IsCrossSite(HttpRequest request)
    {
        var (headers, own) = (request.Headers, $"{request.Scheme}://{request.Host}");
        return headers[FetchSite].Any(site => site is not ("same-origin" or "none"))
            || headers.Origin.Any(origin => !own.Equals(origin, StringComparison.OrdinalIgnoreCase))
            || headers.Referer.Any(page => !$"{page}/".StartsWith($"{own}/", StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>
    /// Whether a browser request cannot be ruled out as cross-site, because it has neither Sec-Fetch-Site nor a
    /// dashboard session cookie (which other sites cannot send). Over plain HTTP, browsers send that header only to
    /// loopback. The Referer is no substitute, because a page can suppress it.
    /// </summary>
    internal static bool HasUnknownSource(HttpRequest request) =>
        IsBrowser(request) && !request.Headers.ContainsKey(FetchSite)
        && request.HttpContext.User.Identity?.IsAuthenticated != true;

    /// <summary>Whether a browser will show the response as a page, rather than pass it to a script.</summary>
    public static bool WantsPage(HttpRequest request) =>
        IsBrowser(request) && request.Headers.Accept.ToString().Contains("text/html", StringComparison.Ordinal);

    /// <summary>Whether a request's headers show that a browser sent it.</summary>
    public static bool IsBrowser(HttpRequest request) => request.Headers.ContainsKey(FetchSite)
        || request.Headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal);
}
