using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Caches, per model, which Merkle leaves belong to each slice, which is all that an auditor needs. The map is derived
/// from the manifest, which is fetched from a peer and hash-checked if it is not local. No model data is fetched.
/// Thread-safe.
/// </summary>
internal sealed class MerkleLeafMapCache(ReplicaTable table, PeerMetadataFetcher fetcher, SwarmHandle swarm)
{
    private const int MaxCached = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<(Hash256 Model, int PiecesPerSlice), SliceMerkleLeafMap> _cache = [];

    /// <summary>
    /// Returns a model's map; null if its manifest is unavailable or contradicts its catalogue entry.
    /// </summary>
    public async Task<SliceMerkleLeafMap?> GetAsync(Hash256 model, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (snapshot?.View?.Find(model) is not { Entry: var entry }) return null;
        lock (_lock)
            if (_cache.TryGetValue((model, entry.PiecesPerSlice), out var cached))
                return cached;
        var holders = ModelSourceFinder.GetHolders(snapshot, model);
        if (await GetManifestAsync(entry, holders, cancellation) is not { } manifest) return null;
        var layout = SliceMerkleLeafMap.Create(manifest, entry);
        // Answers cannot be verified if the manifest does not match the entry.
        if (layout.Slices != entry.Slices) return null;
        lock (_lock)
        {
            if (_cache.Count >= MaxCached) _cache.Clear();
            _cache[(model, entry.PiecesPerSlice)] = layout;
        }
        return layout;
    }

    private async Task<Manifest?> GetManifestAsync(
        CatalogueEntry entry, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        if (table.GetContent(entry.ModelId) is { } content && content.Entry.ManifestHash == entry.ManifestHash)
            return content.Manifest;
        var bytes = await fetcher.GetAsync(entry.ManifestHash, Manifest.MaxBytes, holders, cancellation);
        return bytes is null ? null : Manifest.Parse(bytes).Manifest;
    }
}
