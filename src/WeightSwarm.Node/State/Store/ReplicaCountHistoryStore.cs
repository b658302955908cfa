namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The number of counted replicas of a model's least replicated slice, from a time (Unix milliseconds) onwards.
/// </summary>
public sealed record ReplicaCountHistoryEntry(Hash256 Model, long SinceMs, int Copies);

/// <summary>
/// Stores a year of replica counts per model, with one row per change. A rise is stored only an hour after the last
/// drop, which limits the rows of a count that keeps changing. An unchanged model gets one row per month, so that gaps
/// in observation can be distinguished from periods without change. Thread-safe.
/// </summary>
public sealed class ReplicaCountHistoryStore(Database database)
{
    /// <summary>One hour.</summary>
    public const long HourMs = 3_600_000;

    /// <summary>Thirty days. A model whose replica count is unchanged for that long gets a new row anyway.</summary>
    public const long MonthMs = 30 * 24 * HourMs;

    private const long RetentionMs = 13 * MonthMs;

    private readonly Lock _lock = new();
    private Dictionary<Hash256, LatestRow>? _latest;

    /// <summary>The id under which the sum for all models is stored, without copies above a model's target.</summary>
    public static Hash256 AllModels => default;

    /// <summary>
    /// Records the counts (at most one per model) at a Unix time and deletes rows more than a year old. Other models
    /// are unaffected.
    /// </summary>
    internal void Record(IEnumerable<(Hash256 Model, int Copies)> counts, long nowMs)
    {
        lock (_lock)
        {
            // Rows written with the clock far ahead would block new ones until their date.
            var horizonMs = nowMs + 24 * HourMs;
            if (_latest is null || _latest.Values.Any(row => row.SinceMs > horizonMs)) _latest = LoadLatest(horizonMs);
            var rows = counts.Where(count => NeedsRow(count.Model, count.Copies, nowMs)).ToList();
            if (rows.Count == 0) return;
            database.Write(session =>
            {
                session.ExecuteEach(
                    "INSERT OR REPLACE INTO copy_count (model, since_ms, copies) VALUES ($model, $since, $copies)",
                    rows,
                    row => [("$model", row.Model.ToArray()), ("$since", nowMs), ("$copies", row.Copies)]);
                return session.Execute("DELETE FROM copy_count WHERE since_ms < $old", ("$old", nowMs - RetentionMs));
            });
            foreach (var (model, copies) in rows)
                _latest[model] = new(nowMs, copies, IsDrop: copies < _latest.GetValueOrDefault(model)?.Copies);
        }
    }

    /// <summary>Returns a model's recorded replica counts, oldest first.</summary>
    public IReadOnlyList<ReplicaCountHistoryEntry> GetHistory(Hash256 model) => database.Read(session => session.Query(
        "SELECT since_ms, copies FROM copy_count WHERE model = $model ORDER BY since_ms",
        row => new ReplicaCountHistoryEntry(model, row.GetInt64(0), row.GetInt32(1)), ("$model", model.ToArray())));

    private bool NeedsRow(Hash256 model, int copies, long nowMs)
    {
        if (_latest!.GetValueOrDefault(model) is not { } last) return true;
        var ageMs = nowMs - last.SinceMs;
        // Do not overwrite history after the clock is set back.
        if (ageMs <= 0) return false;
        if (copies == last.Copies) return ageMs >= MonthMs;
        return copies < last.Copies || !last.IsDrop || ageMs >= HourMs;
    }

    // Any stored row may have been a drop.
    private Dictionary<Hash256, LatestRow> LoadLatest(long untilMs) => database.Read(session => session.Query(
        // SQLite takes the other columns from the row with the maximum.
        "SELECT model, max(since_ms), copies FROM copy_count WHERE since_ms <= $until GROUP BY model",
        row => (row.ReadHash(0), new LatestRow(row.GetInt64(1), row.GetInt32(2), IsDrop: true)),
        ("$until", untilMs))).ToDictionary();

    private sealed record LatestRow(long SinceMs, int Copies, bool IsDrop);
}
