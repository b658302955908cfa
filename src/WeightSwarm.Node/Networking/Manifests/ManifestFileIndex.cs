using System.Collections;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>
/// Finds files in the locally stored manifests. The first search reads them all and keeps a Bloom filter of each, of
/// four bytes per file, up to <paramref name="maxBytes"/> in total. Later searches read only the manifests that may
/// match or have no filter. Thread-safe.
/// </summary>
internal sealed class ManifestFileIndex(ContentAddressedStore store, int maxBytes = 8 << 20)
{
    // At most about one search in 1,000 reads a given manifest needlessly.
    private const int BytesPerKey = 2, BitsSetPerKey = 6, MinFilterBytes = 32;

    private readonly Lock _lock = new();
    private Dictionary<Hash256, BitArray> _filters = [];

    /// <summary>The memory that the index uses for its filters, in bytes.</summary>
    public int Bytes { get; private set; }

    /// <summary>
    /// Returns the models with matching files, and the models that could not be searched because their manifests are
    /// not stored locally. Pass the whole catalogue, because manifests outside it are dropped from the index.
    /// </summary>
    public (List<(ModelCommit, ImmutableArray<ManifestFile>)> Matches, List<CatalogueEntry> Absent) Find(
        IReadOnlyCollection<CatalogueEntry> catalogue, ManifestFileQuery query, CancellationToken cancellation)
    {
        List<(ModelCommit, ImmutableArray<ManifestFile>)> matches = [];
        List<CatalogueEntry> absent = [];
        lock (_lock)
        {
            DropUnlisted(catalogue);
            foreach (var entry in catalogue)
            {
                cancellation.ThrowIfCancellationRequested();
                var files = Search(entry.ManifestHash, query);
                if (files is [_, ..]) matches.Add((entry.FirstCommit, files.Value));
                else if (SearchAttached(entry, query) is { } attached) matches.Add(attached);
                else if (files is null) absent.Add(entry);
            }
        }
        return (matches, absent);
    }

    /// <summary>Returns the latest attached commit that has matching files, or null.</summary>
    private (ModelCommit, ImmutableArray<ManifestFile>)? SearchAttached(CatalogueEntry entry, ManifestFileQuery query)
    {
        for (var at = entry.Attachments.Length - 1; at >= 0; at--)
            if (Search(entry.Attachments[at].ManifestHash, query) is [_, ..] files)
                return (new ModelCommit(entry, entry.Attachments[at]), files);
        return null;
    }

    /// <summary>Returns a manifest's matching files; null if it is not stored.</summary>
    private ImmutableArray<ManifestFile>? Search(Hash256 manifest, ManifestFileQuery query)
    {
        if (_filters.TryGetValue(manifest, out var filter) && !MayContain(filter, query.Key)) return [];
        return Read(manifest) is { } files ? [.. files.Where(query.Matches)] : null;
    }

    private void DropUnlisted(IReadOnlyCollection<CatalogueEntry> catalogue)
    {
        var kept = new Dictionary<Hash256, BitArray>(_filters.Count);
        var attached = catalogue.SelectMany(entry => entry.Attachments).Select(commit => commit.ManifestHash);
        foreach (var manifest in catalogue.Select(entry => entry.ManifestHash).Concat(attached))
            if (_filters.TryGetValue(manifest, out var filter))
                kept[manifest] = filter;
        (_filters, Bytes) = (kept, kept.Values.Sum(filter => filter.Length / 8));
    }

    /// <summary>Reads and indexes a manifest. Returns null if it is not stored, and no files if invalid.</summary>
    private ImmutableArray<ManifestFile>? Read(Hash256 manifest)
    {
        // Reading an absent file costs an exception, and most of a large catalogue's manifests are absent.
        if (store.GetSize(manifest) is null || store.Read(manifest).Bytes is not { } bytes) return null;
        var files = Manifest.Parse(bytes).Manifest?.Files ?? [];
        var size = Math.Max(MinFilterBytes, files.Length * ManifestFileQuery.KeysPerFile * BytesPerKey);
        if (_filters.ContainsKey(manifest) || size > maxBytes - Bytes) return files;
        var filter = _filters[manifest] = new BitArray(8 * size);
        Bytes += size;
        foreach (var key in files.SelectMany(ManifestFileQuery.GetKeys))
            for (var round = 0; round < BitsSetPerKey; round++)
                filter[GetBit(filter, key, round)] = true;
        return files;
    }

    private static bool MayContain(BitArray filter, int key)
    {
        for (var round = 0; round < BitsSetPerKey; round++)
            if (!filter[GetBit(filter, key, round)]) return false;
        return true;
    }

    private static int GetBit(BitArray filter, int key, int round) =>
        (int)((uint)HashCode.Combine(key, round) % (uint)filter.Length);
}
