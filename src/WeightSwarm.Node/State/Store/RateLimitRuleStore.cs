namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Upload and download limits in bytes per second; 0 is unlimited and null defers to the next rule. A rule without time
/// windows always applies and is the default rule.
/// </summary>
public sealed record RateLimitRule(ImmutableArray<WeeklyTimeWindow> Windows, int? Up, int? Down)
{
    /// <summary>Separates time windows in their text form; cannot occur within a window.</summary>
    internal const string Separator = "; ";

    /// <summary>The rule's time windows as one line of text; empty for the default rule.</summary>
    public string When => string.Join(Separator, Windows);

    internal bool AppliesAt(DateTime local) =>
        Windows.IsEmpty || Windows.Any(w => w.Contains(local.DayOfWeek, local.TimeOfDay));
}

/// <summary>Stores the owner's bandwidth limits. Thread-safe.</summary>
internal sealed class RateLimitRuleStore(Database database)
{
    /// <summary>Loads the rules in order.</summary>
    /// <exception cref="NodeStoreException">A row is invalid.</exception>
    public IReadOnlyList<RateLimitRule> Load() => database.Read(session => session.Query(
        "SELECT windows, up_bytes, down_bytes FROM limit_rule ORDER BY rank",
        row => new RateLimitRule(
            [.. row.GetString(0).Split(RateLimitRule.Separator, StringSplitOptions.RemoveEmptyEntries)
                .Select(ParseWindow)],
            row.IsDBNull(1) ? null : row.GetInt32(1), row.IsDBNull(2) ? null : row.GetInt32(2))));

    /// <summary>Replaces the rules, in one transaction.</summary>
    public void Save(IEnumerable<RateLimitRule> rules) => database.Write(session =>
    {
        session.Execute("DELETE FROM limit_rule WHERE true");
        session.ExecuteEach(
            "INSERT INTO limit_rule (windows, up_bytes, down_bytes) VALUES ($windows, $up, $down)", rules,
            rule => [("$windows", rule.When), ("$up", rule.Up), ("$down", rule.Down)]);
    });

    private static WeeklyTimeWindow ParseWindow(string text) => WeeklyTimeWindow.Parse(text)
        ?? throw new NodeStoreException(
            $"the database has a bandwidth limit for '{text}', which is not a valid time window");
}
