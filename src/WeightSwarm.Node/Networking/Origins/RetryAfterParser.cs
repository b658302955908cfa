using System.Net.Http.Headers;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>Reads the retry delay that a server requests.</summary>
internal static class RetryAfterParser
{
    /// <summary>
    /// Returns the longer of Retry-After (RFC 9110, seconds or a date) and the time left in a RateLimit field ("t=" in
    /// seconds, draft-ietf-httpapi-ratelimit-headers); 0 if neither is present.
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
            foreach (var part in fields.SelectMany(field => field.Split(';', ',')))
                if (part.Trim() is ['t', '=', .. var seconds]
                    && int.TryParse(seconds, NumberStyles.None, CultureInfo.InvariantCulture, out var left))
                    delayMs = Math.Max(delayMs, (left + 1) * 1000L);
        return Math.Max(0, delayMs);
    }
}
