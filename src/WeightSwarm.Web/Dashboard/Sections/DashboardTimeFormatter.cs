namespace WeightSwarm.Web.Dashboard.Sections;

internal static class DashboardTimeFormatter
{
    /// <summary>Formats an age, such as "3 days ago" or "just now"; "never" for 0.</summary>
    public static string FormatAge(ulong unixMs, DateTimeOffset now)
    {
        if (unixMs == 0) return "never";
        var span = now - DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs);
        return DurationFormatter.FormatAge(span, TimeSpan.FromMinutes(1));
    }

    /// <summary>Formats a time as "18:30" if it is today, otherwise as "Sat 18:30".</summary>
    public static string FormatClock(ulong unixMs, DateTimeOffset now)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs).ToOffset(now.Offset);
        return time.ToString(time.Date == now.Date ? "HH:mm" : "ddd HH:mm", CultureInfo.InvariantCulture);
    }
}
