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
    public (List<(CatalogueEntry, ImmutableArray<ManifestFile>)> Matches, List<CatalogueEntry> Absent) Find(
        IReadOnlyCollection<CatalogueEntry> catalogue, ManifestFileQuery query, CancellationToken cancellation)
    {
        List<(CatalogueEntry, ImmutableArray<ManifestFile>)> matches = [];
        List<CatalogueEntry> absent = [];
        lock (_lock)
        {
            DropUnlisted(catalogue);
            foreach (var entry in catalogue)
            {
                cancellation.ThrowIfCancellationRequested();
                if (_filters.TryGetValue(entry.ManifestHash, out var filter) && !MayContain(filter, query.Key))
                    continue;
                if (Read(entry.ManifestHash) is not { } files) absent.Add(entry);
                else if (files.Any(query.Matches)) matches.Add((entry, [.. files.Where(query.Matches)]));
            }
        }
        return (matches, absent);
    }

    private void DropUnlisted(IReadOnlyCollection<CatalogueEntry> catalogue)
    {
        var kept = new Dictionary<Hash256, BitArray>(_filters.Count);
        foreach (var entry in catalogue)
            if (_filters.TryGetValue(entry.ManifestHash, out var filter))
                kept[entry.ManifestHash] = filter;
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
