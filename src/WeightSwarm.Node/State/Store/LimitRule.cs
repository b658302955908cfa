using System.Collections.Immutable;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Rates for some hours of the week, or for all of them. A rate that is null leaves that direction to the next rule.
/// </summary>
/// <param name="Windows">When it holds; empty: always, which makes it the default.</param>
/// <param name="Up">Bytes per second, 0 unlimited, or null.</param>
/// <param name="Down">Bytes per second, 0 unlimited, or null.</param>
internal sealed record LimitRule(ImmutableArray<WeekWindow> Windows, int? Up, int? Down)
{
    /// <summary>Between two windows in text: neither can contain it.</summary>
    public const string Separator = "; ";

    /// <summary>The windows in one line; empty for the default.</summary>
    public string When => string.Join(Separator, Windows);

    /// <summary>Whether it holds at a local time.</summary>
    public bool Holds(DateTime local) =>
        Windows.IsEmpty || Windows.Any(w => w.Contains(local.DayOfWeek, local.TimeOfDay));
}
