using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Where the leaves of a model lie, which is all that an auditor needs: from its manifest, which is here or is fetched
/// from a holder, checked by its hash, and kept. Nothing of the model itself is fetched. May be used from any thread.
/// </summary>
internal sealed class AuditLayouts(CustodyTable custody, ContentFetcher fetcher, SwarmInbox inbox)
{
    private const int MaxKept = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<(Hash256 Model, int PiecesPerSlice), SliceLeaves> _kept = [];

    /// <summary>The layout; null where the manifest cannot be had, or is not fit for the entry.</summary>
    public async Task<SliceLeaves?> OfAsync(Hash256 model, CancellationToken cancellation)
    {
        var (entry, holders) = await inbox.AskAsync(core => EntryOf(core, model), cancellation);
        if (entry is null) return null;
        lock (_lock)
            if (_kept.TryGetValue((model, entry.PiecesPerSlice), out var kept))
                return kept;
        if (await ManifestOfAsync(entry, holders, cancellation) is not { } manifest) return null;
        var layout = SliceLeaves.Of(manifest, entry);
        // Of an entry that its manifest does not fit no answer can be judged.
        if (layout.Slices != entry.Slices) return null;
        lock (_lock)
        {
            if (_kept.Count >= MaxKept) _kept.Clear();
            _kept[(model, entry.PiecesPerSlice)] = layout;
        }
        return layout;
    }

    private async Task<Manifest?> ManifestOfAsync(
        Entry entry, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        if (custody.ContentOf(entry.ModelId) is { } content && content.Entry.ManifestHash == entry.ManifestHash)
            return content.Manifest;
        var bytes = await fetcher.GetAsync(entry.ManifestHash, Manifest.MaxBytes, holders, cancellation);
        return bytes is null ? null : Manifest.Parse(bytes).Manifest;
    }

    private static (Entry? Entry, IReadOnlyList<NodeId> Holders) EntryOf(SwarmCore? core, Hash256 model) =>
        core?.View?.Models.FirstOrDefault(m => m.Entry.ModelId == model) is { } seen
            ? (seen.Entry, [.. seen.Holders.Select(h => h.Node).Where(n => n != core.Self)])
            : (null, []);
}
