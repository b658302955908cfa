using System.Globalization;
using System.Web;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>How redirects are followed: by us and not by the engine, bounded, and never to less safety.</summary>
internal static class RedirectRule
{
    /// <summary>Most redirects for one request.</summary>
    public const int MaxHops = 5;

    private const int LongestUrl = 8192, LongestHost = 254;

    // A signed URL that is about to expire is not begun with: the signature must outlive the request.
    private const long MarginMs = 5 * 60_000, ShortestMs = 5_000, StandardMs = 10 * 60_000, LongestMs = 24 * 3600_000;

    /// <summary>What a redirect says; null for an answer that is none.</summary>
    public static string? LocationOf(HttpResponseMessage response) =>
        (int)response.StatusCode is 301 or 302 or 303 or 307 or 308
            && response.Headers.TryGetValues("Location", out var values) ? values.FirstOrDefault() : null;

    /// <summary>Where a redirect leads; null and why it is not followed.</summary>
    public static Uri? Next(Uri from, string location, out string fault)
    {
        var to = Resolve(from, location);
        if (to is null)
            fault = "it redirects to something that is no URL";
        else if (to.Scheme != Uri.UriSchemeHttps && to.Scheme != Uri.UriSchemeHttp)
            fault = $"it redirects to the scheme {to.Scheme}";
        else if (from.Scheme == Uri.UriSchemeHttps && to.Scheme != Uri.UriSchemeHttps)
            fault = $"it redirects from https to http, on {to.Host}";
        else if (to.UserInfo.Length > 0) fault = $"it redirects to {to.Host} with a user name or password";
        else fault = "";
        return fault.Length == 0 ? to : null;
    }

    /// <summary>Resolves a URL from a response header; null unless a request can be made with it.</summary>
    public static Uri? Resolve(Uri from, string reference)
    {
        try
        {
            // Uri parses lazily: TryCreate accepts text that makes these properties throw.
            return Uri.TryCreate(from, reference, out var to) && to.AbsoluteUri.Length <= LongestUrl
                && to.IdnHost.Length <= LongestHost && to.GetLeftPart(UriPartial.Authority).Length > 0 ? to : null;
        }
        catch (Exception e) when (e is UriFormatException or ArgumentException or IndexOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>
    /// How long a target may be used without asking the origin again: as long as its signature says (X-Amz-Expires,
    /// X-Goog-Expires in seconds; Expires, se as a time), less a margin; ten minutes when it says nothing.
    /// </summary>
    public static long LifetimeMs(Uri target, long nowUnixMs)
    {
        var query = HttpUtility.ParseQueryString(target.Query);
        long? signed = null;
        foreach (var name in new[] { "X-Amz-Expires", "X-Goog-Expires" })
            if (Number(query[name]) is { } seconds)
                signed = seconds * 1000;
        if (signed is null && Number(query["Expires"]) is { } at) signed = at * 1000 - nowUnixMs;
        if (signed is null && DateTimeOffset.TryParse(
            query["se"], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var end))
            signed = end.ToUnixTimeMilliseconds() - nowUnixMs;
        if (signed is not { } life) return StandardMs;
        // One that lives for less than the margin is used for most of its life.
        var safe = life > 2 * MarginMs ? life - MarginMs : life / 2;
        return Math.Clamp(safe, ShortestMs, LongestMs);
    }

    private static long? Number(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number < 1L << 40 ? number : null;
}
