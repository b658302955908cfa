namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores the models that the owner has stopped sharing. Their replicas in donated folders are handed over to other
/// nodes. Thread-safe.
/// </summary>
internal sealed class NoLongerSharedModelStore(Database database)
{
    /// <summary>
    /// The key prefix in the <c>meta</c> table for a model that the owner has stopped sharing. The value is the number
    /// of the rule that stops this node from storing the model again.
    /// </summary>
    internal const string Prefix = "unshared:";

    /// <summary>
    /// The lowest number of a local rule, which refuses to host one model. Local rules are not published to the network
    /// and do not count towards the maximum number of rules.
    /// </summary>
    internal const int FirstLocalRule = 100_001;

    public IReadOnlySet<Hash256> List() => database.Read(session => session.Query(
        $"SELECT substr(key, {Prefix.Length + 1}) FROM meta WHERE key GLOB '{Prefix}*'", row => row.GetString(0)))
        .Select(text => Hash256.TryParseHex(text, out var model) ? model : default).ToHashSet();

    /// <summary>
    /// Returns the number of the rule that stops this node from storing a model that the owner no longer shares; null
    /// if the model is shared.
    /// </summary>
    internal int? GetRule(Hash256 model) => database.Read(session => (int?)session.GetMeta(Prefix + model));

    /// <summary>
    /// Durably marks a model as no longer shared. <paramref name="rule"/> is the number of the rule that stops this
    /// node from storing it; the mark lasts as long as that rule.
    /// </summary>
    public void Add(Hash256 model, int rule) => database.Write(session => session.SetMeta(Prefix + model, rule));

    /// <summary>
    /// Marks a model as no longer shared, and returns the number of the rule that stops this node from storing it. If
    /// there is no such rule, creates one that is not published to the network.
    /// </summary>
    internal int AddWithLocalRule(Hash256 model) => database.Write(session =>
    {
        session.Execute(
            $"INSERT OR IGNORE INTO meta (key, value) SELECT $key, max({FirstLocalRule}, coalesce(max(value), 0) + 1) "
                + $"FROM meta WHERE key GLOB '{Prefix}*'", ("$key", Prefix + model));
        return (int)session.GetMeta(Prefix + model)!.Value;
    });

    /// <summary>Lists the unpublished rules that each refuse to host one model. Model ids are in hex.</summary>
    internal IReadOnlyList<(int Number, string Model)> ListLocalRules() => database.Read(session => session.Query(
        $"SELECT value, substr(key, {Prefix.Length + 1}) FROM meta WHERE key GLOB '{Prefix}*' "
            + $"AND value >= {FirstLocalRule} ORDER BY value", row => (row.GetInt32(0), row.GetString(1))));

    /// <summary>Shares the model again. Does nothing if it is already shared.</summary>
    public void Remove(Hash256 model) => database.Write(session => session.SetMeta(Prefix + model, null));
}
