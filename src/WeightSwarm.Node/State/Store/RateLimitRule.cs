namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Upload and download limits in bytes per second; 0 is unlimited and null defers to the next rule. A rule without time
/// windows always applies and is the default rule.
/// </summary>
internal sealed record RateLimitRule(ImmutableArray<WeeklyTimeWindow> Windows, int? Up, int? Down)
{
    /// <summary>Separates time windows in their text form; cannot occur within a window.</summary>
    public const string Separator = "; ";

    /// <summary>The rule's time windows as one line of text; empty for the default rule.</summary>
    public string When => string.Join(Separator, Windows);

    public bool AppliesAt(DateTime local) =>
        Windows.IsEmpty || Windows.Any(w => w.Contains(local.DayOfWeek, local.TimeOfDay));
}
