using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A stored rule for models that the node's owner refuses to host. The owner refers to it by its number, which is
/// stable while the rule exists. The creation time is in Unix milliseconds.
/// </summary>
public sealed record StoredModelDeclineRule(int Number, ModelDeclineRule Rule, long SinceMs)
{
    /// <summary>Set for a rule that declines by hash, whose <see cref="Rule"/> then has only a reason.</summary>
    public DeclinedHash? Hash { get; init; }
}

/// <summary>
/// An info-hash or a file's SHA-256, in lower-case hex; the other is empty. <c>Manifest</c> is the manifest hash of the
/// model with that info-hash, if known. Unlike the info-hash, it does not change when the model is renamed.
/// </summary>
public sealed record DeclinedHash(string InfoHash, string FileHash, string Manifest = "");

/// <summary>Stores the rules that specify which models the node's owner refuses to host. Thread-safe.</summary>
public sealed class ModelDeclineRuleStore(Database database)
{
    /// <summary>The reason in a rule that <c>unshare</c> added. Stored rules are recognised by this text.</summary>
    public const string UnshareReason = "not shared any more";

    /// <summary>Returns the rule that <c>unshare</c> adds for a model's name.</summary>
    public static ModelDeclineRule CreateUnshareRule(string name) =>
        new() { Name = name, Reason = UnshareReason, AllowsRelay = true };

    /// <summary>Loads the rules, ordered by number.</summary>
    internal IReadOnlyList<StoredModelDeclineRule> Load() => database.Read(session => session.Query(
        "SELECT number, licence, larger_than, name, hazard, reason, since_ms, coalesce(value, '') FROM decline_rule "
            + $"LEFT JOIN meta ON key = '{MetaKey.DeclinedHash}' || number ORDER BY number",
        row => new StoredModelDeclineRule(
            row.GetInt32(0),
            RecogniseUnshare(new ModelDeclineRule
            {
                Licence = row.GetString(1),
                LargerThan = row.GetInt64(2),
                Name = row.GetString(3),
                Hazard = row.GetString(4),
                Reason = row.GetString(5),
            }),
            row.GetInt64(6))
        {
            Hash = row.GetString(7).Split(',') is [var info, var file, var manifest] ? new(info, file, manifest) : null,
        }));

    /// <summary>Adds a rule durably and returns its number.</summary>
    internal int Add(ModelDeclineRule rule, long sinceMs, DeclinedHash? hash = null) => database.Write(session =>
    {
        session.Execute(
            "INSERT INTO decline_rule (licence, larger_than, name, hazard, reason, since_ms) "
                + "VALUES ($licence, $larger, $name, $hazard, $reason, $since)",
            ("$licence", rule.Licence), ("$larger", rule.LargerThan), ("$name", rule.Name), ("$hazard", rule.Hazard),
            ("$reason", rule.Reason), ("$since", sinceMs));
        var number = (int)session.Scalar("SELECT last_insert_rowid()")!.Value;
        session.SetMeta(
            MetaKey.DeclinedHash.For(number),
            hash is null ? null : $"{hash.InfoHash},{hash.FileHash},{hash.Manifest}");
        return number;
    });

    /// <summary>
    /// Removes a rule durably; false if there is none with that number. Also ends any <see cref="UnsharedModelStore"/>
    /// entry that refers to the rule.
    /// </summary>
    internal bool Remove(int number) => database.Write(session =>
    {
        session.SetMeta(MetaKey.DeclinedHash.For(number), null);
        var models = session.Execute(
            $"DELETE FROM meta WHERE {MetaKey.Unshared.Condition} AND value = $number",
            ("$number", number));
        return models + session.Execute("DELETE FROM decline_rule WHERE number = $number", ("$number", number)) > 0;
    });

    private static ModelDeclineRule RecogniseUnshare(ModelDeclineRule stored)
    {
        var unshare = CreateUnshareRule(stored.Name);
        return !stored.IsEmpty && stored == unshare with { AllowsRelay = false } ? unshare : stored;
    }
}
