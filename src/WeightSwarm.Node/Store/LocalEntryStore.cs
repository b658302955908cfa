using Google.Protobuf;
using WeightSwarm.Core;
using WeightSwarm.Core.Models;
using WeightSwarm.Core.Records;

namespace WeightSwarm.Node.Store;

/// <summary>
/// Stores the entry of every model that has files on this node, so that the files stay usable when no catalogue lists
/// the model. Thread-safe.
/// </summary>
public sealed class LocalEntryStore
{
    private readonly Database _database;

    internal LocalEntryStore(Database database) => _database = database;

    /// <summary>The stored entry of a model, or null.</summary>
    public Entry? Get(Hash256 model) => _database.Read(session => session.QueryOne(
        "SELECT entry FROM local_entry WHERE model = $model", row => row.Bytes(0), ("$model", model.ToArray())))
        is { } bytes ? RecordBodies.ParseEntry(bytes) : null;

    /// <summary>Every stored entry, ordered by model id.</summary>
    public IReadOnlyList<Entry> List() =>
    [
        .. _database.Read(session => session.Query("SELECT entry FROM local_entry ORDER BY model", row => row.Bytes(0)))
            .Select(bytes => RecordBodies.ParseEntry(bytes)).OfType<Entry>(),
    ];

    /// <summary>Stores or replaces an entry, durably.</summary>
    public void Save(Entry entry) => _database.Write(
        "INSERT INTO local_entry (model, entry) VALUES ($model, $entry) " +
        "ON CONFLICT DO UPDATE SET entry = excluded.entry WHERE entry != excluded.entry",
        ("$model", entry.ModelId.ToArray()), ("$entry", RecordBodies.Entry(entry).ToByteArray()));

    /// <summary>Removes the entry of a model, if there is one.</summary>
    public void Remove(Hash256 model) =>
        _database.Write("DELETE FROM local_entry WHERE model = $model", ("$model", model.ToArray()));
}
