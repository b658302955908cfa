using System.Net.Http.Headers;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>Reads the retry delay that a server requests.</summary>
internal static class RetryAfterParser
{
    /// <summary>
    /// Returns the longer of Retry-After (RFC 9110, seconds or a date) and the time left in a RateLimit field ("t=" in
    /// seconds, draft-ietf-httpapi-ratelimit-headers); 0 if neither is present. Every response may have that field, so
    /// it counts only if no requests remain ("r=").
    /// </summary>
    public static long GetDelayMs(HttpResponseHeaders headers, DateTimeOffset now)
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

    private static int? ReadNumber(string quota, string key) =>
        quota.Split(';', StringSplitOptions.TrimEntries)
            .FirstOrDefault(part => part.StartsWith(key, StringComparison.Ordinal)) is { } found
        && int.TryParse(found.AsSpan(key.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number : null;
}
