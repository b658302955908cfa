namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The result of one test restore. The start is in Unix milliseconds and the duration in milliseconds. If every file
/// was fetched and verified, the outcome is "ok". Otherwise it is the error code and the byte count is 0.
/// </summary>
public sealed record TestRestoreResult(Hash256 Model, long AtMs, long TookMs, long Bytes, bool Ok, string Outcome)
{
    /// <summary>Why the files do not count as their commit's, such as a Git LFS pointer. Not stored.</summary>
    public string ProofProblem { get; init; } = "";
}

/// <summary>Stores the most recent test restores of each model. Thread-safe.</summary>
public sealed class TestRestoreHistoryStore(Database database)
{
    internal const int MaxPerModel = 20;

    /// <summary>Adds a result and deletes all but the model's last <see cref="MaxPerModel"/>.</summary>
    public void Add(TestRestoreResult drill) => database.Write(session =>
    {
        session.Execute(
            "INSERT INTO restore_drill (model, at_ms, took_ms, bytes, ok, outcome) " +
            "VALUES ($model, $at, $took, $bytes, $ok, $outcome)",
            ("$model", drill.Model.ToArray()), ("$at", drill.AtMs), ("$took", drill.TookMs), ("$bytes", drill.Bytes),
            ("$ok", drill.Ok ? 1 : 0), ("$outcome", drill.Outcome));
        return session.Execute(
            "DELETE FROM restore_drill WHERE model = $model AND id NOT IN " +
            "(SELECT id FROM restore_drill WHERE model = $model ORDER BY id DESC LIMIT $kept)",
            ("$model", drill.Model.ToArray()), ("$kept", MaxPerModel));
    });

    /// <summary>Returns each model's most recent test restore.</summary>
    public IReadOnlyList<TestRestoreResult> GetLatest() => database.Read(session => session.Query(
        "SELECT model, at_ms, took_ms, bytes, ok, outcome FROM restore_drill " +
        "WHERE id IN (SELECT max(id) FROM restore_drill GROUP BY model) ORDER BY model",
        row => new TestRestoreResult(
            row.ReadHash(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4) != 0,
            row.GetString(5))));
}
