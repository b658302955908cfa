using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>The state of an entry's attached commits in the content store.</summary>
/// <param name="Entry">The entry that was examined.</param>
/// <param name="Complete">The manifest hashes of the commits that can be restored.</param>
/// <param name="LacksAny">Whether a commit is incomplete or lacks its proof.</param>
/// <param name="Bytes">The size of what is stored.</param>
internal sealed record StoredCommits(CatalogueEntry Entry, IReadOnlySet<Hash256> Complete, bool LacksAny, long Bytes)
{
    /// <summary>The part of <see cref="Bytes"/> that only history needs.</summary>
    public long HistoryBytes { get; init; }
}

/// <summary>
/// Remembers which attached commits are stored, so that an idle node does not look at their files. Only
/// <see cref="OnChanged"/> is thread-safe.
/// </summary>
internal sealed class StoredCommitCache(ContentAddressedStore store)
{
    private readonly ConcurrentDictionary<Hash256, bool> _changed = new();
    private readonly Dictionary<Hash256, StoredCommits> _models = [];

    /// <summary>Notes that a file has entered or left the store.</summary>
    public void OnChanged(Hash256 content) => _changed[content] = true;

    /// <summary>Forgets the models whose files have changed, and returns whether there were any.</summary>
    public bool ApplyChanges()
    {
        if (_changed.IsEmpty) return false;
        var changed = _changed.Keys.ToHashSet();
        foreach (var content in changed) _changed.TryRemove(content, out _);
        var stale = _models.Values.Where(stored => store.Attachments.UsesAny(stored.Entry, changed)).ToList();
        foreach (var stored in stale) _models.Remove(stored.Entry.ModelId);
        return stale.Count > 0;
    }

    public void Clear() => _models.Clear();

    /// <summary>Returns the same instance until the entry's commits or their files change.</summary>
    public StoredCommits Get(CatalogueEntry entry)
    {
        if (_models.TryGetValue(entry.ModelId, out var known) && HaveSameCommits(known.Entry, entry)) return known;
        var index = store.Attachments;
        var complete = entry.Attachments.Where(commit => index.IsComplete(entry, commit))
            .Select(commit => commit.ManifestHash).ToHashSet();
        var hasAll = entry.Attachments.All(commit => complete.Contains(commit.ManifestHash) && index.HasProof(commit));
        var bytes = index.CountBytes(entry);
        var added = entry.Attachments.RemoveAll(commit => commit.IsHistory);
        var hasHistory = added.Length < entry.Attachments.Length;
        return _models[entry.ModelId] = new StoredCommits(entry, complete, !hasAll, bytes)
        {
            HistoryBytes = hasHistory ? bytes - index.CountBytes(entry with { Attachments = added }) : 0,
        };
    }

    private static bool HaveSameCommits(CatalogueEntry left, CatalogueEntry right) =>
        left.Attachments == right.Attachments || ListHashes(left).SequenceEqual(ListHashes(right));

    private static IEnumerable<(Hash256, Hash256?, bool)> ListHashes(CatalogueEntry entry) =>
        entry.Attachments.Select(commit => (commit.ManifestHash, commit.ProofHash, commit.IsHistory));
}
