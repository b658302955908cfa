namespace WeightSwarm.Node.State.Store;

/// <summary>
/// When a local model slice was verified on arrival, and when it was last scrubbed (read in full and found intact), in
/// Unix milliseconds. A scrub time of null means never; 0 means that the slice is to be scrubbed before others.
/// </summary>
public sealed record SliceScrubTime(LocalModelKey Key, int Slice, long VerifiedMs, long? ReadMs);

/// <summary>
/// The progress of an unfinished scrub of a model slice: the next piece to read, and the time (Unix milliseconds) at
/// which the first piece was read.
/// </summary>
public sealed record ScrubCursor(LocalModelKey Key, int Slice, int Piece, long StartedMs);

/// <summary>
/// A disk fault in a donated folder or in the user's own files. <c>AtMs</c> is Unix time, and <c>BadPieces</c> is the
/// severity, expressed as a number of bad pieces.
/// </summary>
internal sealed record DiskFault(string Folder, long AtMs, int BadPieces, string Description);

/// <summary>Stores scrub times and progress, suspect model slices and disk faults. Thread-safe.</summary>
public sealed class ScrubStateStore(Database database, TimeProvider time)
{
    private const string SelectModelRow =
        "SELECT id, $slice, $value FROM local_model WHERE model = $model AND folder = $folder";
    private const string SaveReadTime = $"INSERT INTO scrub_read (local_model, slice, read_ms) {SelectModelRow} " +
        "ON CONFLICT DO UPDATE SET read_ms = excluded.read_ms";

    private long _urgentRequests;

    /// <summary>
    /// A counter that increases with each <see cref="RequestReread"/> and <see cref="AddFault"/>, so that the scrub
    /// notices them without querying the database.
    /// </summary>
    internal long UrgentRequests => Interlocked.Read(ref _urgentRequests);

    /// <summary>
    /// Calls <paramref name="visit"/> with the scrub times of each verified slice of a model, or of all models if it is
    /// null. A folder's slices are consecutive and have the same <see cref="LocalModelKey"/> instance. The database is
    /// locked meanwhile.
    /// </summary>
    internal void VisitReadTimes(Hash256? model, Action<SliceScrubTime> visit)
    {
        (long Row, LocalModelKey? Key) folder = default;
        database.Read(session => session.Visit(
            "SELECT m.id, m.model, m.folder, s.slice, s.verified_ms, ifnull(r.read_ms, -1) FROM local_model m " +
            "JOIN local_slice s ON m.id = s.local_model " +
            "LEFT JOIN scrub_read r ON r.local_model = s.local_model AND r.slice = s.slice " +
            (model is null ? "" : "WHERE m.model = $model ") + "ORDER BY m.model, m.folder, s.slice",
            row =>
            {
                if (folder.Key is null || folder.Row != row.GetInt64(0))
                    folder = (row.GetInt64(0), new LocalModelKey(row.ReadHash(1), row.GetString(2)));
                visit(new SliceScrubTime(
                    folder.Key, row.GetInt32(3), row.GetInt64(4), row.GetInt64(5) is not -1 and var ms ? ms : null));
            },
            ("$model", model?.ToArray())));
    }

    internal IReadOnlyList<ScrubCursor> ListCursors() => database.Read(session => session.Query(
        "SELECT m.model, m.folder, c.slice, c.piece, c.started_ms FROM scrub_cursor c " +
        "JOIN local_model m ON m.id = c.local_model ORDER BY m.model, m.folder",
        row => new ScrubCursor(
            new LocalModelKey(row.ReadHash(0), row.GetString(1)), row.GetInt32(2), row.GetInt32(3), row.GetInt64(4))));

    /// <summary>
    /// Records finished scrubs (times in Unix milliseconds) and replaces all cursors of unfinished ones. Removed models
    /// are skipped.
    /// </summary>
    internal void Save(
        IReadOnlyCollection<(LocalModelKey Key, int Slice, long ReadMs)> reads,
        IReadOnlyCollection<ScrubCursor> cursors) => database.Write(session =>
    {
        session.ExecuteEach(SaveReadTime, reads, read => ToParameters(read.Key, read.Slice, read.ReadMs));
        session.Execute("DELETE FROM scrub_cursor");
        session.ExecuteEach(
            "INSERT INTO scrub_cursor (local_model, slice, piece, started_ms) " +
            "SELECT id, $slice, $value, $started FROM local_model WHERE model = $model AND folder = $folder",
            cursors, cursor =>
                [.. ToParameters(cursor.Key, cursor.Slice, cursor.Piece), ("$started", cursor.StartedMs)]);
    });

    /// <summary>
    /// Marks a model slice as suspect: no longer trusted, though probably mostly intact. It will be re-verified and
    /// repaired, and afterwards scrubbed before other slices.
    /// </summary>
    internal void MarkSuspect(LocalModelKey key, int slice) => database.Write(session =>
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        session.Execute(
            $"INSERT INTO doubted_slice (local_model, slice, since_ms) {SelectModelRow} ON CONFLICT DO NOTHING",
            ToParameters(key, slice, now));
        return session.Execute(SaveReadTime, ToParameters(key, slice, 0));
    });

    /// <summary>
    /// Atomically marks every slice in a donated folder as needing re-verification, and flags its models to be scanned.
    /// Slices in the trash are included and their deletion is cancelled, because they may be the last copy by now.
    /// </summary>
    internal void MarkAllSuspect(Guid donation) => database.Write(session =>
    {
        const string InDonation = "local_model IN (SELECT id FROM local_model WHERE donation = $id)";
        var id = ("$id", (object?)SqliteColumnCodec.ToBlob(donation));
        foreach (var table in (ReadOnlySpan<string>)["local_slice", "local_trash"])
        {
            session.Execute(
                "INSERT OR IGNORE INTO doubted_slice (local_model, slice, since_ms) " +
                $"SELECT local_model, slice, $now FROM {table} WHERE {InDonation}",
                id, ("$now", time.GetUtcNow().ToUnixTimeMilliseconds()));
            session.Execute($"DELETE FROM {table} WHERE {InDonation}", id);
        }
        return DonationStore.ListModels(session, donation)
            .Sum(key => ModelFolderStateStore.Set(session, key, ModelFolderStateKey.Scan, 1));
    });

    /// <summary>
    /// Requests an immediate scrub of a donated folder or, if <paramref name="donation"/> is null, of the model in the
    /// user's own files. The data stays advertised. Does nothing within <paramref name="minIntervalMs"/> of the
    /// previous request.
    /// </summary>
    internal void RequestReread(Guid? donation, Hash256 model, long minIntervalMs)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (nowMs - GetRereadMs(donation, model) < minIntervalMs) return;
        database.SetMeta(GetRereadKey(donation, model), nowMs);
        Interlocked.Increment(ref _urgentRequests);
    }

    /// <summary>Returns the Unix time in milliseconds of the last <see cref="RequestReread"/>; 0 if none.</summary>
    internal long GetRereadMs(Guid? donation, Hash256 model) =>
        // A time in the future, from a wrong clock, would have everything read over and over.
        database.GetMeta(GetRereadKey(donation, model)) is { } ms
            && ms <= time.GetUtcNow().ToUnixTimeMilliseconds() ? ms : 0;

    internal static MetaKey GetRereadKey(Guid? donation, Hash256 model = default) =>
        donation is null ? MetaKey.Reread.For(model) : MetaKey.Reread.For(donation.Value);

    /// <summary>Clears a model slice's suspect flag once it has been verified again.</summary>
    internal void ClearSuspect(LocalModelKey key, int slice) => database.Write(
        $"DELETE FROM doubted_slice WHERE slice = $slice AND local_model = {LocalModelFolderStore.IdSubquery}",
        [.. key.ToParameters(), ("$slice", slice)]);

    /// <summary>Lists a folder's slices that must be verified before they are advertised again.</summary>
    public IReadOnlyList<int> ListSuspect(LocalModelKey key) => database.Read(session => session.Query(
        "SELECT d.slice FROM doubted_slice d JOIN local_model m ON m.id = d.local_model " +
        "WHERE m.model = $model AND m.folder = $folder ORDER BY d.slice", row => row.GetInt32(0),
        key.ToParameters()));

    /// <summary>Counts the model slices that are flagged for re-verification, across all models.</summary>
    internal long CountSuspect() => database.Read(session => session.Scalar("SELECT count(*) FROM doubted_slice")) ?? 0;

    internal void AddFault(DiskFault fault)
    {
        database.Write(
            "INSERT INTO disk_fault (folder, at_ms, bad_pieces, what) VALUES ($folder, $at, $pieces, $what)",
            ("$folder", fault.Folder), ("$at", fault.AtMs), ("$pieces", fault.BadPieces), ("$what", fault.Description));
        Interlocked.Increment(ref _urgentRequests);
    }

    /// <summary>Deletes faults before the given time and returns the rest, oldest first.</summary>
    internal IReadOnlyList<DiskFault> GetFaultsSince(long unixMs) => database.Write(session =>
    {
        session.Execute("DELETE FROM disk_fault WHERE at_ms < $ms", ("$ms", unixMs));
        // A fault dated in the future by a wrong clock would count as recent until that date.
        session.Execute(
            "UPDATE disk_fault SET at_ms = $now WHERE at_ms > $now",
            ("$now", time.GetUtcNow().ToUnixTimeMilliseconds()));
        return session.Query(
            "SELECT folder, at_ms, bad_pieces, what FROM disk_fault ORDER BY at_ms, id",
            row => new DiskFault(row.GetString(0), row.GetInt64(1), row.GetInt32(2), row.GetString(3)));
    });

    private static (string Name, object? Value)[] ToParameters(LocalModelKey key, int slice, long value) =>
        [.. key.ToParameters(), ("$slice", slice), ("$value", value)];
}
