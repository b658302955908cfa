using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A stored rule for models that the node's owner refuses to host. The owner refers to it by its number, which is
/// stable while the rule exists. The creation time is in Unix milliseconds.
/// </summary>
internal sealed record StoredModelDeclineRule(int Number, ModelDeclineRule Rule, long SinceMs);

/// <summary>Stores the rules that specify which models the node's owner refuses to host. Thread-safe.</summary>
internal sealed class ModelDeclineRuleStore(Database database)
{
    /// <summary>Loads the rules, ordered by number.</summary>
    public IReadOnlyList<StoredModelDeclineRule> Load() => database.Read(session => session.Query(
        "SELECT number, licence, larger_than, name, hazard, reason, since_ms FROM decline_rule ORDER BY number",
        row => new StoredModelDeclineRule(
            row.GetInt32(0),
            new ModelDeclineRule
            {
                Licence = row.GetString(1),
                LargerThan = row.GetInt64(2),
                Name = row.GetString(3),
                Hazard = row.GetString(4),
                Reason = row.GetString(5),
            },
            row.GetInt64(6))));

    /// <summary>Adds a rule durably and returns its number.</summary>
    public int Add(ModelDeclineRule rule, long sinceMs) => database.Write(session =>
    {
        session.Execute(
            "INSERT INTO decline_rule (licence, larger_than, name, hazard, reason, since_ms) "
                + "VALUES ($licence, $larger, $name, $hazard, $reason, $since)",
            ("$licence", rule.Licence), ("$larger", rule.LargerThan), ("$name", rule.Name), ("$hazard", rule.Hazard),
            ("$reason", rule.Reason), ("$since", sinceMs));
        return (int)session.Scalar("SELECT last_insert_rowid()")!.Value;
    });

    /// <summary>
    /// Removes a rule durably; false if there is none with that number. Also ends any <see cref="UnsharedModelStore"/>
    /// entry that refers to the rule.
    /// </summary>
    public bool Remove(int number) => database.Write(session =>
    {
        var models = session.Execute(
            $"DELETE FROM meta WHERE key GLOB '{UnsharedModelStore.Prefix}*' AND value = $number",
            ("$number", number));
        return models + session.Execute("DELETE FROM decline_rule WHERE number = $number", ("$number", number)) > 0;
    });
}
