namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores the models that the owner has stopped sharing, whose replicas in donated folders move to other nodes. Each
/// refers, by rule number, to a rule that refuses to host it, so that this node does not fetch it again. Thread-safe.
/// </summary>
public sealed class UnsharedModelStore(Database database)
{
    /// <summary>
    /// Rule numbers from this one up denote local rules. These refuse one model each, and do not count towards the
    /// maximum number of rules. Other nodes learn of one only while its model is in the catalogue.
    /// </summary>
    public const int FirstLocalRule = 100_001;

    /// <summary>Returns the ids of the unshared models.</summary>
    public IReadOnlySet<Hash256> List() => database.ListMetaModels(MetaKey.Unshared).ToHashSet();

    /// <summary>Returns the number of the rule that stops a model from being shared; null if it is shared.</summary>
    public int? GetRule(Hash256 model) => (int?)database.GetMeta(MetaKey.Unshared.For(model));

    /// <summary>Durably stops sharing a model for as long as the rule with this number exists.</summary>
    public void Add(Hash256 model, int rule) => database.SetMeta(MetaKey.Unshared.For(model), rule);

    /// <summary>
    /// Stops sharing a model and returns its rule number. Creates a local rule if the model has no rule yet.
    /// </summary>
    public int AddWithLocalRule(Hash256 model) => database.Write(session =>
    {
        session.Execute(
            $"INSERT OR IGNORE INTO meta (key, value) SELECT $key, max({FirstLocalRule}, coalesce(max(value), 0) + 1) "
                + $"FROM meta WHERE {MetaKey.Unshared.Condition}", ("$key", MetaKey.Unshared.For(model).Name));
        return (int)session.GetMeta(MetaKey.Unshared.For(model))!.Value;
    });

    /// <summary>Lists the local rules that each stop sharing one model (id in hex), in numerical order.</summary>
    public IReadOnlyList<(int Number, string Model)> ListLocalRules() => database.Read(session => session.Query(
        $"SELECT value, substr(key, {MetaKey.Unshared.Name.Length + 1}) FROM meta WHERE {MetaKey.Unshared.Condition} "
            + $"AND value >= {FirstLocalRule} ORDER BY value", row => (row.GetInt32(0), row.GetString(1))));

    /// <summary>Resumes sharing a model. Does nothing if it is already shared.</summary>
    public void Remove(Hash256 model) => database.SetMeta(MetaKey.Unshared.For(model), null);
}
