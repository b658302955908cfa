using System.Web;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// The policy for HTTP redirects from download origins. The daemon, not the torrent engine, follows them, up to a limit
/// and never to a less secure URL.
/// </summary>
public static class HttpRedirectPolicy
{
    /// <summary>The most redirects that one request follows.</summary>
    public const int MaxHops = 5;

    private const int MaxUrlLength = 8192, MaxHostLength = 254;

    // Stop using a signed URL shortly before it expires, because the signature must outlive the request.
    private const long MarginMs = 5 * 60_000, MinLifetimeMs = 5_000, DefaultLifetimeMs = 10 * 60_000,
        MaxLifetimeMs = 24 * 3600_000;

    /// <summary>Returns the Location header of a redirect; null if the response is not a redirect.</summary>
    public static string? GetLocation(HttpResponseMessage response) =>
        (int)response.StatusCode is 301 or 302 or 303 or 307 or 308
            && response.Headers.TryGetValues("Location", out var values) ? values.FirstOrDefault() : null;

    /// <summary>Returns the redirect target, or null and the reason it is not followed.</summary>
    public static Uri? GetTarget(Uri from, string location, out string fault)
    {
        var to = Resolve(from, location);
        if (to is null)
            fault = "the server redirects to an invalid URL";
        else if (to.Scheme != Uri.UriSchemeHttps && to.Scheme != Uri.UriSchemeHttp)
            fault = $"the server redirects to the scheme {to.Scheme}";
        else if (from.Scheme == Uri.UriSchemeHttps && to.Scheme != Uri.UriSchemeHttps)
            fault = $"the server redirects from https to http, on {to.Host}";
        else if (to.UserInfo.Length > 0) fault = $"the server redirects to {to.Host} with a user name or password";
        else fault = "";
        return fault.Length == 0 ? to : null;
    }

    /// <summary>
    /// Whether a redirect's target is on the server that was asked first. A change from http to https on the default
    /// ports stays on that server.
    /// </summary>
    public static bool IsSameServer(Uri first, Uri target) =>
        first.IdnHost.Equals(target.IdnHost, StringComparison.OrdinalIgnoreCase)
        && (first.Port == target.Port || (first.IsDefaultPort && target.IsDefaultPort));

    /// <summary>Resolves a URL from a response header; null if it cannot be requested.</summary>
    public static Uri? Resolve(Uri from, string reference)
    {
        try
        {
            // Uri parses lazily: TryCreate accepts text that makes these properties throw.
            return Uri.TryCreate(from, reference, out var to) && to.AbsoluteUri.Length <= MaxUrlLength
                && to.IdnHost.Length <= MaxHostLength && to.GetLeftPart(UriPartial.Authority).Length > 0 ? to : null;
        }
        catch (Exception e) when (e is UriFormatException or ArgumentException or IndexOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns how long a redirect's target URL may be cached. A signed URL is cached until shortly before it expires,
    /// and any other for ten minutes. The expiry comes from the query: X-Amz-Expires or X-Goog-Expires (in seconds), or
    /// else "Expires" or "se" (a point in time).
    /// </summary>
    internal static long GetLifetimeMs(Uri target, long nowUnixMs)
    {
        var query = HttpUtility.ParseQueryString(target.Query);
        var signed = (ParseNumber(query["X-Goog-Expires"]) ?? ParseNumber(query["X-Amz-Expires"])) * 1000
            ?? ParseNumber(query["Expires"]) * 1000 - nowUnixMs;
        if (signed is null && DateTimeOffset.TryParse(
            query["se"], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var end))
            signed = end.ToUnixTimeMilliseconds() - nowUnixMs;
        if (signed is not { } life) return DefaultLifetimeMs;
        // A short-lived URL is used for half of its lifetime.
        var safe = life > 2 * MarginMs ? life - MarginMs : life / 2;
        return Math.Clamp(safe, MinLifetimeMs, MaxLifetimeMs);
    }

    private static long? ParseNumber(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number < 1L << 40 ? number : null;
}
