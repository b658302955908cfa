using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Announcing;

/// <summary>The meaning of a DHT key. Keys that are due together are announced in this order.</summary>
public enum DhtKeyKind
{
    /// <summary>A name under which the model is findable.</summary>
    Name,
    /// <summary>The v1 info-hash of the hybrid torrent, which every hybrid link has.</summary>
    Hybrid,
    /// <summary>The info-hash of a v1-only torrent.</summary>
    Version1,
    /// <summary>The truncated v2 info-hash, which is all that the link to a lost model has.</summary>
    Version2,
}

/// <summary>A key to announce.</summary>
/// <param name="Hash">The key, in 40 hex digits.</param>
/// <param name="Kind">Its meaning.</param>
/// <param name="Model">The model; for a name, one of those that have it.</param>
/// <param name="Subject">The name, or the engine's key of the torrent.</param>
public sealed record DhtKey(string Hash, DhtKeyKind Kind, Hash256 Model, string Subject)
{
    private const int Digits = 40;

    /// <summary>Lists the keys that a model's links need, given the engine's key of its v1-only torrent.</summary>
    public static IEnumerable<DhtKey> ListForTorrents(CatalogueEntry entry, string? version1Key, bool hasOriginChanged)
    {
        var (model, torrent) = (entry.ModelId, $"{entry.ModelId}");
        yield return new(Convert.ToHexStringLower(entry.InfoHashV1.AsSpan()), DhtKeyKind.Hybrid, model, torrent);
        if (version1Key is not null) yield return new(version1Key, DhtKeyKind.Version1, model, version1Key);
        // A model that its origin still serves is not lost in any network.
        if (hasOriginChanged || entry.Origin.Length == 0)
            yield return new(torrent[..Digits], DhtKeyKind.Version2, model, torrent);
    }
}

/// <summary>A model that this node may announce, with all its keys.</summary>
public sealed record AnnouncedModel(Hash256 Id, ImmutableArray<DhtKey> Keys, AnnouncePriority Priority)
{
    /// <summary>
    /// Returns the most important models whose distinct keys number at most <paramref name="maxKeys"/>, in that order.
    /// A model gets all its keys or none, so that either every link to it works or the owner is told.
    /// </summary>
    public static List<AnnouncedModel> Select(IEnumerable<AnnouncedModel> models, int maxKeys)
    {
        var hashes = new SortedSet<string>(StringComparer.Ordinal);
        List<AnnouncedModel> selected = [];
        foreach (var model in models.OrderBy(model => model.Priority.SortKey).ThenBy(model => model.Id))
        {
            if (model.Keys.Count(key => !hashes.Contains(key.Hash)) > maxKeys - hashes.Count) continue;
            hashes.UnionWith(model.Keys.Select(key => key.Hash));
            selected.Add(model);
        }
        return selected;
    }
}
