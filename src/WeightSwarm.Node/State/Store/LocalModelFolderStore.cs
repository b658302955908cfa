using Microsoft.Data.Sqlite;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores where each model's files are and which of its slices are verified. Every change is on disk before the call
/// returns, so whatever is advertised afterwards survives a crash. Thread-safe.
/// </summary>
public sealed class LocalModelFolderStore(Database database, TimeProvider time)
{
    internal const string IdSubquery = "(SELECT id FROM local_model WHERE model = $model AND folder = $folder)";

    private const string ModelColumns = "id, model, folder, donation";
    private const string FileColumns = "path, bytes, mtime_ns, inode";

    // Guarded by the database lock.
    private HashSet<Hash256>? _ids;

    private sealed record ModelRow(long Id, LocalModelKey Key, Guid? Donation);

    /// <summary>The flags and numbers stored for each model folder.</summary>
    public ModelFolderStateStore Flags => new(database);

    /// <summary>Lists the ids of all local models, from a cache.</summary>
    public IReadOnlySet<Hash256> ListIds() => database.Read(session =>
        _ids ??= [.. session.Query("SELECT model FROM local_model", row => row.ReadHash(0))]);

    /// <summary>Lists one model's folders by path.</summary>
    public IReadOnlyList<LocalModelFolder> ListFolders(Hash256 model) =>
        Load("model = $model ORDER BY folder", ("$model", model.ToArray()));

    /// <summary>Lists all local models, ordered by model and folder.</summary>
    public IReadOnlyList<LocalModelFolder> List() => database.Read(session =>
    {
        // Use three queries regardless of the number of models, which may be thousands.
        var slices = session
            .Query("SELECT local_model, slice FROM local_slice", row => (Id: row.GetInt64(0), Slice: row.GetInt32(1)))
            .ToLookup(row => row.Id, row => row.Slice);
        var files = session.Query(
            $"SELECT {FileColumns}, local_model FROM local_file ORDER BY path",
            row => (Model: row.GetInt64(4), File: ReadFile(row)))
            .ToLookup(row => row.Model, row => row.File);
        return session.Query($"SELECT {ModelColumns} FROM local_model ORDER BY model, folder", ReadModelRow)
            .ConvertAll(row => ToLocalModel(row, slices[row.Id], files[row.Id]));
    });

    /// <summary>Lists the model folders in donations that have a slice verified by this time (Unix ms).</summary>
    internal IReadOnlyList<LocalModelKey> ListDonatedBefore(long unixMs) => Load(
        "donation IS NOT NULL AND id IN (SELECT local_model FROM local_slice WHERE verified_ms <= $ms)",
        ("$ms", unixMs)).ConvertAll(local => local.Key);

    /// <summary>Returns the record of a model in one folder; null if there is none.</summary>
    internal LocalModelFolder? Find(LocalModelKey key) =>
        Load("model = $model AND folder = $folder", key.ToParameters()) is [var folder] ? folder : null;

    /// <summary>
    /// Adds a model's folder with no verified slices; if it is already recorded, replaces only its file fingerprints.
    /// <paramref name="donation"/> is the donated folder's id, or null for the user's own files.
    /// </summary>
    internal void Add(LocalModelKey key, Guid? donation, IEnumerable<UserFileFingerprint> files) =>
        database.Write(session =>
    {
        session.Execute(
            "INSERT INTO local_model (model, folder, donation, resume) VALUES ($model, $folder, $donation, x'') " +
            "ON CONFLICT DO NOTHING",
            [.. key.ToParameters(), ("$donation", donation is { } id ? SqliteColumnCodec.ToBlob(id) : null)]);
        _ids = null;
        ModelFolderStateStore.Clear(session, key, ModelFolderStateKey.Delete);
        ReplaceFiles(session, key, files);
    });

    /// <summary>Removes all rows for a model's folder. The files are not touched.</summary>
    public void Remove(LocalModelKey key) => database.Write(session => Remove(session, key));

    internal int Remove(SqlSession session, LocalModelKey key)
    {
        _ids = null;
        foreach (var mark in Enum.GetValues<ModelFolderStateKey>()) ModelFolderStateStore.Clear(session, key, mark);
        return session.Execute("DELETE FROM local_model WHERE model = $model AND folder = $folder", key.ToParameters());
    }

    /// <summary>Records that a model's folder is now at another absolute path. The files are not touched.</summary>
    internal void Move(LocalModelKey key, string folder) => database.Write(session => Move(session, key, folder));

    internal static int Move(SqlSession session, LocalModelKey key, string folder)
    {
        ModelFolderStateStore.Move(session, key, key with { Folder = folder });
        return session.Execute(
            "UPDATE OR REPLACE local_model SET folder = $new WHERE model = $model AND folder = $folder",
            [.. key.ToParameters(), ("$new", folder)]);
    }

    /// <summary>
    /// Atomically records that slices are now stored in another folder of the model. They must be verified and synced
    /// there.
    /// </summary>
    internal void MoveSlices(LocalModelKey from, LocalModelKey to, SliceSet slices) => database.Write(session =>
    {
        foreach (var slice in slices.Slices)
        {
            foreach (var table in (ReadOnlySpan<string>)["local_slice", "doubted_slice", "scrub_read"])
                session.Execute(
                    $"DELETE FROM {table} WHERE local_model = {IdSubquery} AND slice = $slice",
                    [.. from.ToParameters(), ("$slice", slice)]);
            MarkSliceVerified(session, to, slice);
        }
    });

    /// <summary>
    /// Atomically marks a model's folders in donated space for deletion, and removes the records of their data.
    /// </summary>
    internal void MarkForDeletion(Hash256 model, DeletionOrder order) => database.Write(session =>
    {
        foreach (var row in session.Query(
            $"SELECT {ModelColumns} FROM local_model WHERE model = $model AND donation IS NOT NULL", ReadModelRow,
            ("$model", model.ToArray())))
        {
            ClearSlices(session, row.Id);
            ModelFolderStateStore.Set(session, row.Key, ModelFolderStateKey.Delete, (int)order);
        }
    });

    /// <summary>Deletes every row that refers to a model slice in the given folder.</summary>
    internal static void ClearSlices(SqlSession session, long id)
    {
        foreach (var table in new[] { "local_slice", "local_trash", "doubted_slice", "scrub_read", "scrub_cursor" })
            session.Execute($"DELETE FROM {table} WHERE local_model = $id", ("$id", id));
    }

    /// <summary>Records a slice as verified. Its files and folder must already be synced to disk.</summary>
    /// <exception cref="InvalidOperationException">The model is not in this folder.</exception>
    internal void MarkSliceVerified(LocalModelKey key, int slice) =>
        database.Write(session => MarkSliceVerified(session, key, slice));

    /// <summary>Records that a model slice is no longer stored here. Does nothing if it was not stored.</summary>
    internal void WithdrawSlice(LocalModelKey key, int slice) => database.Write(
        $"DELETE FROM local_slice WHERE local_model = {IdSubquery} AND slice = $slice",
        [.. key.ToParameters(), ("$slice", slice)]);

    /// <summary>
    /// Forgets that a folder stores or has trashed some slices, and flags it to be scanned, so that their data is found
    /// again if it is needed. The files are not touched.
    /// </summary>
    internal void ForgetSlices(LocalModelKey key, SliceSet slices) => database.Write(session =>
    {
        foreach (var table in (ReadOnlySpan<string>)["local_slice", "local_trash", "doubted_slice"])
            session.ExecuteEach(
                $"DELETE FROM {table} WHERE local_model = {IdSubquery} AND slice = $slice", slices.Slices,
                slice => [.. key.ToParameters(), ("$slice", slice)]);
        return ModelFolderStateStore.Set(session, key, ModelFolderStateKey.Scan, 1);
    });

    /// <summary>Replaces the fingerprints of the user's own files in a model's folder.</summary>
    /// <exception cref="InvalidOperationException">The model is not in this folder.</exception>
    internal void SaveFiles(LocalModelKey key, IEnumerable<UserFileFingerprint> files) =>
        database.Write(session => ReplaceFiles(session, key, files));

    private int MarkSliceVerified(SqlSession session, LocalModelKey key, int slice)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(slice);
        var changed = session.Execute(
            "INSERT INTO local_slice (local_model, slice, verified_ms) " +
            "SELECT id, $slice, $now FROM local_model WHERE model = $model AND folder = $folder " +
            "ON CONFLICT DO UPDATE SET verified_ms = excluded.verified_ms",
            [.. key.ToParameters(), ("$slice", slice), ("$now", time.GetUtcNow().ToUnixTimeMilliseconds())]);
        return changed > 0 ? changed : throw CreateUnknownModelError(key);
    }

    private List<LocalModelFolder> Load(string condition, params (string Name, object? Value)[] values) =>
        database.Read(session => session
            .Query($"SELECT {ModelColumns} FROM local_model WHERE {condition}", ReadModelRow, values)
            .ConvertAll(row => ToLocalModel(row, LoadSlices(session, row.Id), LoadFiles(session, row.Id))));

    private static ModelRow ReadModelRow(SqliteDataReader row) => new(
        row.GetInt64(0), new LocalModelKey(row.ReadHash(1), row.GetString(2)),
        row.IsDBNull(3) ? null : row.ReadGuid(3));

    private static LocalModelFolder ToLocalModel(
        ModelRow row, IEnumerable<int> slices, IEnumerable<UserFileFingerprint> files) =>
        new(row.Key, row.Donation, SliceSet.Create(slices), [.. files]);

    private static List<int> LoadSlices(SqlSession session, long id) =>
        session.Query("SELECT slice FROM local_slice WHERE local_model = $id", row => row.GetInt32(0), ("$id", id));

    private static List<UserFileFingerprint> LoadFiles(SqlSession session, long id) => session.Query(
        $"SELECT {FileColumns} FROM local_file WHERE local_model = $id ORDER BY path", ReadFile, ("$id", id));

    private static UserFileFingerprint ReadFile(SqliteDataReader row) =>
        new(row.GetString(0), row.GetInt64(1), row.GetInt64(2), row.ReadUnsigned(3));

    private static void ReplaceFiles(SqlSession session, LocalModelKey key, IEnumerable<UserFileFingerprint> files)
    {
        var id = session.Scalar(
            "SELECT id FROM local_model WHERE model = $model AND folder = $folder", key.ToParameters())
            ?? throw CreateUnknownModelError(key);
        session.Execute("DELETE FROM local_file WHERE local_model = $id", ("$id", id));
        session.ExecuteEach(
            "INSERT INTO local_file (local_model, path, bytes, mtime_ns, inode) " +
            "VALUES ($id, $path, $bytes, $ns, $inode)",
            files,
            file => [
                ("$id", id), ("$path", file.Path), ("$bytes", file.Bytes), ("$ns", file.ModifiedNs),
                ("$inode", SqliteColumnCodec.ToSigned(file.Inode))]);
    }

    private static InvalidOperationException CreateUnknownModelError(LocalModelKey key) =>
        new($"the database lists no folder {key.Folder} for the model {key.Model}");
}
