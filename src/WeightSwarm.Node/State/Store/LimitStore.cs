namespace WeightSwarm.Node.State.Store;

/// <summary>Stores the owner's bandwidth limits. Thread-safe.</summary>
internal sealed class LimitStore
{
    private readonly Database _database;

    internal LimitStore(Database database) => _database = database;

    /// <summary>Loads the rules in order.</summary>
    /// <exception cref="StoreException">A row is invalid.</exception>
    public IReadOnlyList<LimitRule> Load() => _database.Read(session => session.Query(
        "SELECT windows, up_bytes, down_bytes FROM limit_rule ORDER BY rank",
        row => new LimitRule(
            [.. row.GetString(0).Split(LimitRule.Separator, StringSplitOptions.RemoveEmptyEntries).Select(ParseWindow)],
            row.IsDBNull(1) ? null : row.GetInt32(1), row.IsDBNull(2) ? null : row.GetInt32(2))));

    /// <summary>Replaces the rules, in one transaction.</summary>
    public void Save(IEnumerable<LimitRule> rules) => _database.Write(session =>
    {
        session.Execute("DELETE FROM limit_rule WHERE true");
        session.ExecuteEach(
            "INSERT INTO limit_rule (windows, up_bytes, down_bytes) VALUES ($windows, $up, $down)", rules,
            rule => [("$windows", rule.When), ("$up", rule.Up), ("$down", rule.Down)]);
        return true;
    });

    private static WeekWindow ParseWindow(string text) => WeekWindow.Parse(text)
        ?? throw new StoreException(
            $"the database has a bandwidth limit for '{text}', which is not a valid time window");
}
