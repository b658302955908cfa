namespace WeightSwarm.Cli.Output;

/// <summary>Formats local times for people to read.</summary>
internal static class FriendlyTime
{
    /// <summary>Formats Unix ms as a local date and time for a table: "2027-05-03 14:05"; a dash for 0.</summary>
    public static string FormatDate(ulong unixMs, TimeProvider clock) => unixMs == 0 ? "-" : TimeZoneInfo
        .ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs), clock.LocalTimeZone)
        .ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    /// <summary>Formats Unix ms as local time: "14:05", "tomorrow 14:05", "Tuesday 14:05", "3 May 2027".</summary>
    public static string Format(ulong unixMs, TimeProvider clock)
    {
        var at = TimeZoneInfo.ConvertTime(
            DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs), clock.LocalTimeZone);
        var format = (at.Date - clock.GetLocalNow().Date).Days switch
        {
            0 => "HH:mm",
            1 => "'tomorrow' HH:mm",
            -1 => "'yesterday' HH:mm",
            > -7 and < 7 => "dddd HH:mm",
            _ => "d MMMM yyyy",
        };
        return at.ToString(format, CultureInfo.InvariantCulture);
    }
}
