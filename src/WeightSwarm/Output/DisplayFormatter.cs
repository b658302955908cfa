namespace WeightSwarm.Cli.Output;

/// <summary>Formats names, ids, times and ranges for the terminal.</summary>
internal static class DisplayFormatter
{
    /// <summary>Shortens an id or hash to a prefix that users can pass back to commands.</summary>
    public static string Abbreviate(string id) => id.Length <= 12 ? id : id[..12];

    public static string OrDash(string text) => text.Length == 0 ? "-" : text;

    /// <summary>Names the source of a rule or recipient. Commands cannot remove those from the configuration.</summary>
    public static string FormatSource(bool isConfigured) => isConfigured ? "configuration" : "command";

    /// <summary>Formats Unix milliseconds as ISO 8601 in UTC.</summary>
    public static string FormatIsoTime(ulong unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs)
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>Formats an age such as "3 days ago", or a dash if the time is unknown.</summary>
    public static string FormatAge(ulong unixMs, DateTimeOffset now)
    {
        if (unixMs == 0) return "-";
        var span = now - DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs);
        return DurationFormatter.FormatAge(span, TimeSpan.FromSeconds(1));
    }

    /// <summary>Returns "part 3" or "parts 3-7", numbered from 0 as in JSON.</summary>
    public static string FormatSliceRange(uint first, uint last) =>
        first == last ? $"part {first}" : $"parts {first}-{last}";
}
