using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Keeps the models in which the owner has ended this node's part: what donations hold of them is handed over. May be
/// called from any thread.
/// </summary>
internal sealed class UnsharedStore
{
    /// <summary>Of the key of each such model; the value is the rule's number.</summary>
    internal const string Prefix = "unshared:";

    /// <summary>
    /// Rules from this number on are local: they decline one model by its id, are not published, and do not count
    /// towards the limit of rules.
    /// </summary>
    internal const int FirstLocalRule = 100_001;

    private readonly Database _database;

    internal UnsharedStore(Database database) => _database = database;

    /// <summary>Every such model.</summary>
    public IReadOnlySet<Hash256> List() => _database.Read(session => session.Query(
        $"SELECT substr(key, {Prefix.Length + 1}) FROM meta WHERE key GLOB '{Prefix}*'", row => row.GetString(0)))
        .Select(text => Hash256.TryParseHex(text, out var model) ? model : default).ToHashSet();

    /// <summary>Adds a model, durably, for as long as the rule stands by which it is declined.</summary>
    public void Add(Hash256 model, int rule) => _database.Write(
        "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $rule)", ("$key", Prefix + model), ("$rule", rule));

    /// <summary>Adds a model under a local rule unless it has a rule already; returns the rule's number.</summary>
    internal int AddWithLocalRule(Hash256 model) => _database.Write(session =>
    {
        session.Execute(
            $"INSERT OR IGNORE INTO meta (key, value) SELECT $key, max({FirstLocalRule}, coalesce(max(value), 0) + 1) "
                + $"FROM meta WHERE key GLOB '{Prefix}*'", ("$key", Prefix + model));
        return (int)session.Scalar("SELECT value FROM meta WHERE key = $key", ("$key", Prefix + model))!.Value;
    });

    /// <summary>Lists the local rules, with the model id in hex.</summary>
    internal IReadOnlyList<(int Number, string Model)> ListLocalRules() => _database.Read(session => session.Query(
        $"SELECT value, substr(key, {Prefix.Length + 1}) FROM meta WHERE key GLOB '{Prefix}*' "
            + $"AND value >= {FirstLocalRule} ORDER BY value", row => (row.GetInt32(0), row.GetString(1))));

    /// <summary>The owner shares the model again; nothing happens when it was shared.</summary>
    public void Remove(Hash256 model) => _database.Write("DELETE FROM meta WHERE key = $key", ("$key", Prefix + model));
}
