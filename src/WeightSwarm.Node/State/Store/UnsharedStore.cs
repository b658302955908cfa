using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores the models that the owner has unshared. Their replicas in donations are handed over. Thread-safe.
/// </summary>
internal sealed class UnsharedStore
{
    /// <summary>The meta key prefix for an unshared model. The value is the rule's number.</summary>
    internal const string Prefix = "unshared:";

    /// <summary>
    /// Rules from this number up are local: each declines one model by id, is not published, and does not count towards
    /// the rule limit.
    /// </summary>
    internal const int FirstLocalRule = 100_001;

    private readonly Database _database;

    internal UnsharedStore(Database database) => _database = database;

    /// <summary>Lists all unshared models.</summary>
    public IReadOnlySet<Hash256> List() => _database.Read(session => session.Query(
        $"SELECT substr(key, {Prefix.Length + 1}) FROM meta WHERE key GLOB '{Prefix}*'", row => row.GetString(0)))
        .Select(text => Hash256.TryParseHex(text, out var model) ? model : default).ToHashSet();

    /// <summary>Durably marks a model as unshared for as long as the rule that declines it exists.</summary>
    public void Add(Hash256 model, int rule) => _database.Write(session => session.SetMeta(Prefix + model, rule));

    /// <summary>Adds a model under a local rule unless it has a rule already; returns the rule's number.</summary>
    internal int AddWithLocalRule(Hash256 model) => _database.Write(session =>
    {
        session.Execute(
            $"INSERT OR IGNORE INTO meta (key, value) SELECT $key, max({FirstLocalRule}, coalesce(max(value), 0) + 1) "
                + $"FROM meta WHERE key GLOB '{Prefix}*'", ("$key", Prefix + model));
        return (int)session.GetMeta(Prefix + model)!.Value;
    });

    /// <summary>Lists the local rules, with the model id in hex.</summary>
    internal IReadOnlyList<(int Number, string Model)> ListLocalRules() => _database.Read(session => session.Query(
        $"SELECT value, substr(key, {Prefix.Length + 1}) FROM meta WHERE key GLOB '{Prefix}*' "
            + $"AND value >= {FirstLocalRule} ORDER BY value", row => (row.GetInt32(0), row.GetString(1))));

    /// <summary>Shares the model again. Does nothing if it is already shared.</summary>
    public void Remove(Hash256 model) => _database.Write(session => session.SetMeta(Prefix + model, null));
}
