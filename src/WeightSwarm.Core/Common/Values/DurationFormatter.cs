namespace WeightSwarm.Core.Common.Values;

/// <summary>Formats durations for display.</summary>
public static class DurationFormatter
{
    // CompactMax is the largest count that FormatCompact shows in that unit.
    private static readonly (long Ms, string Name, string Symbol, long CompactMax)[] _units =
    [
        (1000, "second", "s", 120), (60_000, "minute", "min", 120), (3_600_000, "hour", "h", 96),
        (86_400_000, "day", "d", long.MaxValue),
    ];

    /// <summary>Formats milliseconds in the largest whole unit, rounded down: "3 days". Negative is zero.</summary>
    public static string Format(long ms)
    {
        var unit = _units.LastOrDefault(unit => ms >= unit.Ms, _units[0]);
        return Plural.Format(Math.Max(0, ms) / unit.Ms, unit.Name);
    }

    /// <inheritdoc cref="Format(long)"/>
    public static string Format(TimeSpan span) => Format(span.Ticks / TimeSpan.TicksPerMillisecond);

    /// <summary>
    /// Formats milliseconds with a unit symbol: "90 s", "36 h". Rounds up, so that a duration that exceeds a limit is
    /// not shown as equal to it.
    /// </summary>
    public static string FormatCompact(long ms)
    {
        long Count(long unitMs) => (ms + unitMs - 1) / unitMs;
        var unit = _units.First(unit => Count(unit.Ms) <= unit.CompactMax);
        return $"{Count(unit.Ms)} {unit.Symbol}";
    }

    /// <summary>Formats an estimate, rounded to the largest unit of which it has two: "30 hours", "3 days".</summary>
    public static string FormatApproximate(long ms)
    {
        var unit = _units.LastOrDefault(unit => ms >= 2 * unit.Ms, _units[0]);
        return Plural.Format(Math.Max(1, (ms + unit.Ms / 2) / unit.Ms), unit.Name);
    }

    /// <summary>Returns "3 days ago", or "just now" for an age below <paramref name="resolution"/>.</summary>
    public static string FormatAge(TimeSpan age, TimeSpan resolution) =>
        age < resolution ? "just now" : $"{Format(age)} ago";
}
