using System.Collections.Immutable;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Rate limits for some or all hours of the week. A null rate defers to the next rule for that direction.
/// </summary>
/// <param name="Windows">The times when the rule applies. Empty means always, which makes it the default rule.</param>
/// <param name="Up">Upload limit in bytes per second; 0 for unlimited.</param>
/// <param name="Down">Download limit in bytes per second; 0 for unlimited.</param>
internal sealed record LimitRule(ImmutableArray<WeekWindow> Windows, int? Up, int? Down)
{
    /// <summary>Separates windows in text; cannot occur within a window.</summary>
    public const string Separator = "; ";

    /// <summary>The windows as one line; empty for the default rule.</summary>
    public string When => string.Join(Separator, Windows);

    /// <summary>Whether the rule applies at a local time.</summary>
    public bool AppliesAt(DateTime local) =>
        Windows.IsEmpty || Windows.Any(w => w.Contains(local.DayOfWeek, local.TimeOfDay));
}
