namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Upload and download rate limits for some or all hours of the week. A null rate defers to the next rule.
/// </summary>
/// <param name="Windows">The times when the rule applies. Empty means always, which makes it the default rule.</param>
/// <param name="Up">Upload limit in bytes per second; 0 for unlimited.</param>
/// <param name="Down">Download limit in bytes per second; 0 for unlimited.</param>
internal sealed record RateLimitRule(ImmutableArray<WeeklyTimeWindow> Windows, int? Up, int? Down)
{
    /// <summary>Separates time windows in their text form; cannot occur within a window.</summary>
    public const string Separator = "; ";

    /// <summary>The rule's time windows as one line of text; empty for the default rule.</summary>
    public string When => string.Join(Separator, Windows);

    /// <summary>Whether the rule applies at a local time.</summary>
    public bool AppliesAt(DateTime local) =>
        Windows.IsEmpty || Windows.Any(w => w.Contains(local.DayOfWeek, local.TimeOfDay));
}
