using System.Globalization;

namespace WeightSwarm.Cli.Output;

/// <summary>Times as people say them, for sentences.</summary>
internal static class Everyday
{
    /// <summary>A moment in the time zone of this machine: "14:05", "tomorrow 14:05", "Tuesday 14:05", "3 May
    /// 2027".</summary>
    /// <param name="unixMs">Milliseconds since 1970 UTC.</param>
    /// <param name="clock">Says what day it is, and where.</param>
    public static string Time(ulong unixMs, TimeProvider clock)
    {
        var at = TimeZoneInfo.ConvertTime(
            DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs), clock.LocalTimeZone);
        var form = (at.Date - clock.GetLocalNow().Date).Days switch
        {
            0 => "HH:mm",
            1 => "'tomorrow' HH:mm",
            -1 => "'yesterday' HH:mm",
            > -7 and < 7 => "dddd HH:mm",
            _ => "d MMMM yyyy",
        };
        return at.ToString(form, CultureInfo.InvariantCulture);
    }
}
