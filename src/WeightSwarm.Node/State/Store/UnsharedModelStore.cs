namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores the models that the owner has stopped sharing, whose replicas in donated folders move to other nodes. Each
/// has the number of a decline rule, which keeps this node from fetching the model again. Thread-safe.
/// </summary>
internal sealed class UnsharedModelStore(Database database)
{
    /// <summary>The key prefix in the <c>meta</c> table. The value is the decline rule's number.</summary>
    internal const string Prefix = "unshared:";

    /// <summary>
    /// The first number of the local decline rules. These cover one model each, are not published, and do not count
    /// towards the maximum number of rules.
    /// </summary>
    internal const int FirstLocalRule = 100_001;

    public IReadOnlySet<Hash256> List() => database.ListMetaModels(Prefix).ToHashSet();

    /// <summary>Returns the number of a model's decline rule; null if the model is shared.</summary>
    internal int? GetRule(Hash256 model) => (int?)database.GetMeta(Prefix + model);

    /// <summary>Durably marks a model as unshared for as long as the given decline rule exists.</summary>
    public void Add(Hash256 model, int rule) => database.SetMeta(Prefix + model, rule);

    /// <summary>Marks a model as unshared under a new local rule, unless it is marked; returns its rule.</summary>
    internal int AddWithLocalRule(Hash256 model) => database.Write(session =>
    {
        session.Execute(
            $"INSERT OR IGNORE INTO meta (key, value) SELECT $key, max({FirstLocalRule}, coalesce(max(value), 0) + 1) "
                + $"FROM meta WHERE key GLOB '{Prefix}*'", ("$key", Prefix + model));
        return (int)session.GetMeta(Prefix + model)!.Value;
    });

    /// <summary>Lists the local decline rules by number. Model ids are in hex.</summary>
    internal IReadOnlyList<(int Number, string Model)> ListLocalRules() => database.Read(session => session.Query(
        $"SELECT value, substr(key, {Prefix.Length + 1}) FROM meta WHERE key GLOB '{Prefix}*' "
            + $"AND value >= {FirstLocalRule} ORDER BY value", row => (row.GetInt32(0), row.GetString(1))));

    /// <summary>Removes a model's mark, if any, so that it is shared again.</summary>
    public void Remove(Hash256 model) => database.SetMeta(Prefix + model, null);
}
