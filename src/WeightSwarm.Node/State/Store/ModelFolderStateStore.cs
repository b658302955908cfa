using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The kinds of state recorded for a local model's folder; some carry a value. The names are persisted.
/// </summary>
public enum ModelFolderStateKey
{
    /// <summary>The folder may have complete model slices that the database lacks, and must be scanned.</summary>
    Scan,
    /// <summary>Stores the <see cref="DeletionOrder"/> of a deletion that has not finished.</summary>
    Delete,
    /// <summary>The owner took back the donated space, so this catalogued model must move to other nodes.</summary>
    Handover,
    /// <summary>Stores a bitmap of the slices that a change of slice size left only partly present.</summary>
    Partial,
    /// <summary>Stores the folder's original slice size, in pieces, once the model's slice size has changed.</summary>
    Cut,
    /// <summary>The deadline of <c>donate</c> covers the folder.</summary>
    DonationDeadline,
    /// <summary>The deadline of <c>drain</c> covers the folder.</summary>
    DrainDeadline,

    /// <summary>The preview of the last deadline did not name the model, so no deadline takes its last copy.</summary>
    OutsidePreview,
    /// <summary>The folder is on a pool and has one file per slice, even while the pool shows none of them.</summary>
    Split,
    /// <summary>The owner has agreed that the running handover may leave one copy of the model.</summary>
    OneCopy,
}

/// <summary>How the owner ordered the deletion of a whole model. The numbers are persisted.</summary>
internal enum DeletionOrder
{
    /// <summary><c>unshare --now</c>. Versions before 0.4 stored every order as this one.</summary>
    Unshare = 1,
    /// <summary><c>unshare</c> of a withdrawn model.</summary>
    UnshareWithdrawn = 2,
    /// <summary>The setting <c>catalogue.delete-withdrawn</c>.</summary>
    DeleteWithdrawn = 3,
}

/// <summary>
/// Stores each <see cref="ModelFolderStateKey"/> of a local model's folder until that folder is removed from the
/// database. Thread-safe.
/// </summary>
public sealed class ModelFolderStateStore(Database database)
{
    /// <summary>Whether a flag is set for a model folder.</summary>
    public bool Has(LocalModelKey key, ModelFolderStateKey flag) => GetNumber(key, flag) is not null;

    internal void Set(LocalModelKey key, ModelFolderStateKey flag) =>
        database.Write(session => Set(session, key, flag, 1));

    /// <summary>Sets a flag on all model folders in donated folders except the given ones.</summary>
    internal void SetOnAllExcept(IEnumerable<LocalModelKey> keys, ModelFolderStateKey flag) => database.Write(session =>
    {
        SetInDonation(session, donation: null, flag, isSet: true);
        foreach (var key in keys) Clear(session, key, flag);
    });

    internal void Clear(LocalModelKey key, ModelFolderStateKey flag) =>
        database.Write(session => Clear(session, key, flag));

    internal long? GetNumber(LocalModelKey key, ModelFolderStateKey flag) =>
        database.Read(session => GetNumber(session, key, flag));

    /// <summary>Returns the incomplete slices whose pieces must be kept.</summary>
    public SliceSet GetPartial(LocalModelKey key) => database.Read(session => GetPartial(session, key));

    internal void SetPartial(LocalModelKey key, SliceSet slices) => database.Write(session => slices.IsEmpty
        ? Clear(session, key, ModelFolderStateKey.Partial)
        : Set(session, key, ModelFolderStateKey.Partial, slices.ToBitmap()));

    internal IReadOnlyList<LocalModelKey> List(ModelFolderStateKey flag) => database.Read(session => session.Query(
        $"SELECT key FROM meta WHERE key GLOB '{MetaKey.FolderState}{flag}:*'", row => row.GetString(0).Split(':', 4)))
        .ConvertAll(parts => new LocalModelKey(new Hash256(Convert.FromHexString(parts[2])), parts[3]));

    internal static int Set(SqlSession session, LocalModelKey key, ModelFolderStateKey flag, object value) =>
        session.SetMeta(GetKey(key, flag), value);

    internal static int Clear(SqlSession session, LocalModelKey key, ModelFolderStateKey flag) =>
        session.SetMeta(GetKey(key, flag), null);

    /// <summary>Sets or clears a flag on every model folder in one donated folder (null: in all of them).</summary>
    internal static void SetInDonation(SqlSession session, Guid? donation, ModelFolderStateKey flag, bool isSet)
    {
        var folders = session.Query(
            "SELECT model, folder FROM local_model WHERE donation = coalesce($id, donation)",
            row => new LocalModelKey(row.ReadHash(0), row.GetString(1)),
            ("$id", donation is { } id ? SqliteColumnCodec.ToBlob(id) : null));
        foreach (var key in folders) session.SetMeta(GetKey(key, flag), isSet ? 1 : null);
    }

    internal static void Move(SqlSession session, LocalModelKey from, LocalModelKey to) => session.ExecuteEach(
        "UPDATE OR REPLACE meta SET key = $to WHERE key = $from", Enum.GetValues<ModelFolderStateKey>(),
        flag => [("$from", GetKey(from, flag).Name), ("$to", GetKey(to, flag).Name)]);

    internal static long? GetNumber(SqlSession session, LocalModelKey key, ModelFolderStateKey flag) =>
        session.GetMeta(GetKey(key, flag));

    internal static SliceSet GetPartial(SqlSession session, LocalModelKey key) =>
        session.GetMetaBytes(GetKey(key, ModelFolderStateKey.Partial)) is { } bitmap
            ? SliceSet.FromBitmap(bitmap, 8 * bitmap.Length) : SliceSet.Empty;

    private static MetaKey GetKey(LocalModelKey key, ModelFolderStateKey flag) =>
        MetaKey.FolderState.For($"{flag}:{key.Model}:{key.Folder}");
}
