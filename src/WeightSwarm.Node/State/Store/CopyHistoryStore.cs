using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Node.State.Store;

/// <summary>From a moment on a model had so many copies.</summary>
/// <param name="Model">Model id.</param>
/// <param name="SinceMs">Unix milliseconds.</param>
/// <param name="Copies">Those that count, of the part that had the fewest.</param>
internal sealed record PastCopies(Hash256 Model, long SinceMs, int Copies);

/// <summary>
/// Keeps for a year how many copies each model had: one row for each change, and at most one an hour, which then says
/// the fewest of that hour. Of a model that stays as it is there is one a month, so that a time in which nobody looked
/// can be told from one in which nothing changed. May be called from any thread.
/// </summary>
internal sealed class CopyHistoryStore
{
    /// <summary>Changes within this time make one row, milliseconds.</summary>
    public const long HourMs = 3_600_000;

    /// <summary>After this time there is a new row in any case, milliseconds.</summary>
    public const long MonthMs = 30 * 24 * HourMs;

    private const long KeptMs = 13 * MonthMs;

    private readonly Database _database;
    private readonly Lock _lock = new();
    private Dictionary<Hash256, PastCopies>? _latest;

    internal CopyHistoryStore(Database database) => _database = database;

    /// <summary>Takes down how many copies there are now; what is older than a year is forgotten.</summary>
    /// <param name="counts">Each model once; others stay as they are.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public void Note(IEnumerable<(Hash256 Model, int Copies)> counts, long nowMs)
    {
        lock (_lock)
        {
            // Rows written with the clock far ahead would block new ones until their date.
            var horizonMs = nowMs + 24 * HourMs;
            if (_latest is null || _latest.Values.Any(row => row.SinceMs > horizonMs)) _latest = LoadLatest(horizonMs);
            var rows = counts.Select(count => RowOf(count.Model, count.Copies, nowMs)).OfType<PastCopies>().ToList();
            if (rows.Count == 0) return;
            _database.Write(session =>
            {
                session.ExecuteEach(
                    "INSERT OR REPLACE INTO copy_count (model, since_ms, copies) VALUES ($model, $since, $copies)",
                    rows,
                    row => [("$model", row.Model.ToArray()), ("$since", row.SinceMs), ("$copies", row.Copies)]);
                return session.Execute("DELETE FROM copy_count WHERE since_ms < $old", ("$old", nowMs - KeptMs));
            });
            foreach (var row in rows) _latest[row.Model] = row;
        }
    }

    /// <summary>What is known of a model, the oldest first.</summary>
    public IReadOnlyList<PastCopies> Of(Hash256 model) => _database.Read(session => session.Query(
        "SELECT since_ms, copies FROM copy_count WHERE model = $model ORDER BY since_ms",
        row => new PastCopies(model, row.GetInt64(0), row.GetInt32(1)), ("$model", model.ToArray())));

    /// <summary>The row to write; null: what is written says it.</summary>
    private PastCopies? RowOf(Hash256 model, int copies, long nowMs)
    {
        if (_latest!.GetValueOrDefault(model) is not { } last) return new PastCopies(model, nowMs, copies);
        var age = nowMs - last.SinceMs;
        // A clock that was set back writes over nothing.
        if (age < 0) return null;
        if (age < HourMs) return copies < last.Copies ? last with { Copies = copies } : null;
        return copies != last.Copies || age >= MonthMs ? new PastCopies(model, nowMs, copies) : null;
    }

    private Dictionary<Hash256, PastCopies> LoadLatest(long untilMs) => _database.Read(session => session.Query(
        // SQLite takes the other columns from the row that has the greatest.
        "SELECT model, max(since_ms), copies FROM copy_count WHERE since_ms <= $until GROUP BY model",
        row => new PastCopies(row.Hash(0), row.GetInt64(1), row.GetInt32(2)),
        ("$until", untilMs))).ToDictionary(row => row.Model);
}
