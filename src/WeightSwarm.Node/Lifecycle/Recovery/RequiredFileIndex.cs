using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Finds the local models that need a file, by its hash. A model is indexed at the first lookup after its entry has
/// changed, and stays in the index after it is deleted. Thread-safe.
/// </summary>
internal sealed class RequiredFileIndex(NodeStore store)
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<Hash256, ImmutableArray<(Hash256 Model, RequiredFile File)>> _uses = [];
    // The models whose manifests have to be read. The value tells a later request from the one being handled.
    private readonly ConcurrentDictionary<Hash256, object> _unread = [];
    private ImmutableDictionary<Hash256, CatalogueEntry> _indexed = [];

    public ImmutableArray<(Hash256 Model, RequiredFile File)> Find(Hash256 hash)
    {
        AddEntries();
        // Reading a lost manifest leads back here, and ends here, because its entry has its hash.
        if (_uses.TryGetValue(hash, out var uses)) return uses;
        foreach (var unread in _unread)
        {
            Add(_indexed.GetValueOrDefault(unread.Key), file => store.Content.Read(file.Hash).Bytes);
            _unread.TryRemove(unread);
        }
        return _uses.GetValueOrDefault(hash, []);
    }

    /// <summary>Notes that a file has arrived. If it is a manifest, it may name more files.</summary>
    public void OnStored(Hash256 hash)
    {
        foreach (var (model, file) in _uses.GetValueOrDefault(hash, []))
            if (file.Kind == RequiredFileKind.Manifest)
                _unread[model] = new object();
    }

    private void AddEntries()
    {
        lock (_lock)
        {
            var entries = store.Entries.Snapshot;
            if (ReferenceEquals(entries, _indexed)) return;
            var changed = entries.Values
                .Where(entry => !ReferenceEquals(entry, _indexed.GetValueOrDefault(entry.ModelId))).ToList();
            Remove([.. changed.Where(HasLostCommit).Select(entry => entry.ModelId)]);
            foreach (var entry in changed) Add(entry, read: _ => null);
            _indexed = entries;
            foreach (var entry in changed.Where(entry => !entry.Attachments.IsEmpty))
                _unread[entry.ModelId] = new object();
        }
    }

    private bool HasLostCommit(CatalogueEntry entry) => _indexed.GetValueOrDefault(entry.ModelId) is { } before
        && before.Attachments.Any(commit => entry.Commits.Find(commit) is { IsWithdrawn: true });

    // The files of a withdrawn commit may have been deleted on purpose, and must not come back from a disk.
    private void Remove(HashSet<Hash256> models)
    {
        if (models.Count == 0) return;
        foreach (var (hash, uses) in _uses.Where(pair => pair.Value.Any(use => models.Contains(use.Model))))
            if (uses.RemoveAll(use => models.Contains(use.Model)) is [_, ..] others) _uses[hash] = others;
            else _uses.TryRemove(hash, out _);
    }

    private void Add(CatalogueEntry? entry, Func<RequiredFile, byte[]?> read)
    {
        if (entry is null) return;
        foreach (var file in RequiredFile.List(entry, read))
            _uses.AddOrUpdate(
                file.Hash, [(entry.ModelId, file)],
                (_, uses) => uses.Any(use => use.Model == entry.ModelId) ? uses : uses.Add((entry.ModelId, file)));
    }
}
