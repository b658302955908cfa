using System.Globalization;
using WeightSwarm.Node.Troubles;

namespace WeightSwarm.Node.Dashboard.Sections;

/// <summary>Times as people say them.</summary>
internal static class Say
{
    /// <summary>"3 days ago", "just now"; "never" for 0.</summary>
    public static string Ago(ulong unixMs, DateTimeOffset now)
    {
        if (unixMs == 0) return "never";
        var span = now - DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs);
        return span < TimeSpan.FromMinutes(1) ? "just now" : $"{Span(span)} ago";
    }

    /// <summary>In the largest unit that is filled: "3 days", "1 minute".</summary>
    public static string Span(TimeSpan span) =>
        span.TotalDays >= 1 ? Sentence.Count((long)span.TotalDays, "day")
        : span.TotalHours >= 1 ? Sentence.Count((long)span.TotalHours, "hour")
        : span.TotalMinutes >= 1 ? Sentence.Count((long)span.TotalMinutes, "minute")
        : Sentence.Count((long)Math.Max(0, span.TotalSeconds), "second");

    /// <summary>"18:30" today, else "Sat 18:30".</summary>
    public static string Clock(ulong unixMs, DateTimeOffset now)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs).ToOffset(now.Offset);
        return time.ToString(time.Date == now.Date ? "HH:mm" : "ddd HH:mm", CultureInfo.InvariantCulture);
    }
}
