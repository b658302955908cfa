using System.Collections.Immutable;
using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores the entry of every model that has files on this node, so that the files stay usable when no catalogue lists
/// the model. The stored entry defines the slice numbers in all other tables, and is always active. Thread-safe.
/// </summary>
internal sealed class LocalEntryStore
{
    private readonly Database _database;
    private readonly Lock _lock = new();
    private volatile ImmutableDictionary<Hash256, Entry>? _cache;

    internal LocalEntryStore(Database database) => _database = database;

    /// <summary>All entries by model id; the same instance until one changes.</summary>
    internal ImmutableDictionary<Hash256, Entry> Snapshot => _cache ?? Load();

    /// <summary>The stored entry of a model, or null.</summary>
    public Entry? Get(Hash256 model) => Snapshot.GetValueOrDefault(model);

    /// <summary>Every stored entry, ordered by model id.</summary>
    public IReadOnlyList<Entry> List() => [.. Snapshot.Values.OrderBy(entry => entry.ModelId)];

    /// <summary>Stores or replaces an entry, durably. A stored entry with another slice size is kept.</summary>
    public void Save(Entry entry)
    {
        lock (_lock)
            if (Get(entry.ModelId) is not { } stored || HaveSameSlices(stored, entry))
                Replace(entry);
    }

    /// <summary>Removes the entry of a model, unless the store still lists a folder of it.</summary>
    public void Remove(Hash256 model)
    {
        lock (_lock)
        {
            var removed = _database.Write(
                "DELETE FROM local_entry WHERE model = $model " +
                "AND NOT EXISTS (SELECT 1 FROM local_model WHERE model = $model)", ("$model", model.ToArray()));
            if (removed > 0) _cache = Snapshot.Remove(model);
        }
    }

    /// <summary>
    /// Stores an entry and renumbers the model's slices in the same transaction. Only the replica layer may change the
    /// slice size, and only while the model is not loaded.
    /// </summary>
    internal void Replace(Entry entry)
    {
        if (!entry.Active) entry = entry with { Active = true };
        lock (_lock)
        {
            var stored = Get(entry.ModelId);
            if (AreEqual(stored, entry)) return;
            _database.Write(session =>
            {
                if (stored is not null && !HaveSameSlices(stored, entry))
                    SliceRenumbering.Apply(session, stored, entry);
                return session.Execute(
                    "INSERT OR REPLACE INTO local_entry (model, entry) VALUES ($model, $entry)",
                    ("$model", entry.ModelId.ToArray()), ("$entry", RecordBodies.MapEntry(entry).ToByteArray()));
            });
            _cache = Snapshot.SetItem(entry.ModelId, entry);
        }
    }

    /// <summary>Whether slice numbers mean the same under two entries of one model.</summary>
    internal static bool HaveSameSlices(Entry left, Entry right) =>
        left.PiecesPerSlice == right.PiecesPerSlice && left.Pieces == right.Pieces;

    /// <summary>Compares by value; record equality would compare the arrays by reference.</summary>
    internal static bool AreEqual(Entry? left, Entry? right) => ReferenceEquals(left, right)
        || left is not null && right is not null && RecordBodies.MapEntry(left).Equals(RecordBodies.MapEntry(right));

    private ImmutableDictionary<Hash256, Entry> Load()
    {
        lock (_lock)
            return _cache ??= _database
                .Read(session => session.Query("SELECT entry FROM local_entry", row => row.ReadBytes(0)))
                .Select(bytes => RecordBodies.ParseEntry(bytes)).OfType<Entry>()
                .ToImmutableDictionary(entry => entry.ModelId);
    }
}
