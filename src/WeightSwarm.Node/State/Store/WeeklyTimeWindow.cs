using System.Text.RegularExpressions;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A weekly time window in local time: a set of days and a span on each. A span that ends before it starts runs past
/// midnight into the next day. Immutable.
/// </summary>
/// <param name="Days">Bit 0 is Monday, bit 6 Sunday; at least one.</param>
/// <param name="From">First minute of the day, 0 to 1439.</param>
/// <param name="To">The exclusive end minute, 1 to 1440; never equal to <paramref name="From"/>.</param>
public sealed partial record WeeklyTimeWindow(int Days, int From, int To)
{
    private const int MinutesPerDay = 24 * 60, EveryDay = 0x7F;
    private static readonly string[] _dayNames = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

    /// <summary>
    /// Parses "mon-fri 08:00-18:00", "sat,sun" (all day) or "22:00-06:00" (every day). Ignores case and the spaces
    /// around a separator, and accepts full day names, and a dash or "to" for a hyphen. Returns null if invalid.
    /// </summary>
    public static WeeklyTimeWindow? Parse(string text)
    {
        text = RangeSeparator().Replace(text.ToLowerInvariant(), "-");
        var words = ListSeparator().Replace(text, ",").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words.Length is 0 or > 2) return null;
        var hasHours = words[^1].Contains(':', StringComparison.Ordinal);
        if (words.Length == 2 && !hasHours) return null;
        var days = words.Length == 2 || !hasHours ? ParseDays(words[0].TrimEnd(',')) : EveryDay;
        var (from, to) = hasHours ? ParseHours(words[^1]) : (0, MinutesPerDay);
        return days == 0 || from == to ? null : new WeeklyTimeWindow(days, from, to);
    }

    internal bool Contains(DayOfWeek day, TimeSpan timeOfDay)
    {
        var minute = (int)timeOfDay.TotalMinutes;
        var today = ((int)day + 6) % 7;
        if (From < To) return HasDay(today) && minute >= From && minute < To;
        return (HasDay(today) && minute >= From) || (HasDay((today + 6) % 7) && minute < To);
    }

    /// <summary>Formats the window in canonical, parseable form, such as "mon-fri 08:00-18:00".</summary>
    public override string ToString()
    {
        var hours = (From, To) == (0, MinutesPerDay) ? "" : $"{FormatTime(From)}-{FormatTime(To)}";
        if (Days == EveryDay) return hours.Length == 0 ? "mon-sun" : hours;
        return $"{FormatDays()} {hours}".TrimEnd();
    }

    private bool HasDay(int day) => (Days >> day & 1) != 0;

    private static string FormatTime(int minute) =>
        string.Create(CultureInfo.InvariantCulture, $"{minute / 60:00}:{minute % 60:00}");

    private string FormatDays()
    {
        var parts = new List<string>();
        for (var day = 0; day < 7; day++)
        {
            if (!HasDay(day)) continue;
            var last = day;
            while (last < 6 && HasDay(last + 1)) last++;
            parts.Add(last == day ? _dayNames[day] : last == day + 1 ? $"{_dayNames[day]},{_dayNames[last]}"
                : $"{_dayNames[day]}-{_dayNames[last]}");
            day = last;
        }
        return string.Join(',', parts);
    }

    /// <summary>Parses a list of days into a bit mask; 0 if it is invalid.</summary>
    private static int ParseDays(string text)
    {
        var days = 0;
        foreach (var part in text.Split(','))
        {
            var ends = part.Split('-');
            var (first, last) = (ParseDay(ends[0]), ParseDay(ends[^1]));
            if (ends.Length > 2 || first < 0 || last < 0) return 0;
            for (var day = first; ; day = (day + 1) % 7)
            {
                days |= 1 << day;
                if (day == last) break;
            }
        }
        return days;
    }

    /// <summary>Parses three or more letters of a day's name, with Monday as 0; -1 if it is none.</summary>
    private static int ParseDay(string text) => text.Length < 3 ? -1 : Enumerable.Range(0, 7).FirstOrDefault(
        day => $"{(DayOfWeek)((day + 1) % 7)}".StartsWith(text, StringComparison.OrdinalIgnoreCase), -1);

    /// <summary>Parses a span such as "08:00-18:00"; returns an equal start and end if it is invalid.</summary>
    private static (int From, int To) ParseHours(string text)
    {
        var ends = text.Split('-');
        if (ends.Length != 2) return (0, 0);
        var (from, to) = (ParseTime(ends[0]), ParseTime(ends[1]));
        if (to == 0) to = MinutesPerDay;
        return from is < 0 or >= MinutesPerDay || to < 0 ? (0, 0) : (from, to);
    }

    private static int ParseTime(string text)
    {
        var parts = text.Split(':');
        if (parts.Length != 2 || parts[0].Length is 0 or > 2 || parts[1].Length != 2) return -1;
        if (!int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var hours)) return -1;
        if (!int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var minutes)) return -1;
        return hours > 24 || minutes > 59 || (hours == 24 && minutes > 0) ? -1 : hours * 60 + minutes;
    }

    [GeneratedRegex(@"\s*(?:\p{Pd}|\bto\b)\s*")]
    private static partial Regex RangeSeparator();

    [GeneratedRegex(@"\s*,\s*(?=[a-z])")]
    private static partial Regex ListSeparator();
}
