using System.Net.Http.Headers;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>Reads the retry delay that a server requests.</summary>
public static class RetryAfterParser
{
    /// <summary>
    /// Returns how long the server asks clients to wait, in milliseconds; 0 if it does not ask. Takes the longer of
    /// Retry-After (RFC 9110, seconds or a date) and the RateLimit header's reset time ("t=" in seconds,
    /// draft-ietf-httpapi-ratelimit-headers). Any response may carry RateLimit, so it is ignored if it says that
    /// requests remain ("r=" above 0).
    /// </summary>
    internal static long GetDelayMs(HttpResponseHeaders headers, DateTimeOffset now)
    {
        var delayMs = headers.RetryAfter switch
        {
            { Delta: { } delta } => (long)delta.TotalMilliseconds,
            { Date: { } date } => (long)(date - now).TotalMilliseconds,
            _ => 0,
        };
        if (headers.TryGetValues("RateLimit", out var fields))
            foreach (var quota in fields.SelectMany(field => field.Split(',')))
                if (ReadNumber(quota, "r=") is null or 0 && ReadNumber(quota, "t=") is { } left)
                    delayMs = Math.Max(delayMs, (left + 1L) * 1000);
        return Math.Max(0, delayMs);
    }

    /// <summary>Reads a parameter of one quota in a RateLimit header; null if it is absent or invalid.</summary>
    public static int? ReadNumber(string quota, string key) =>
        quota.Split(';', StringSplitOptions.TrimEntries)
            .FirstOrDefault(part => part.StartsWith(key, StringComparison.Ordinal)) is { } found
        && int.TryParse(found.AsSpan(key.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number : null;
}
