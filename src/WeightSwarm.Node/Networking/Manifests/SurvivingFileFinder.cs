using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>
/// Finds the entries that preserve some files of a lost model, such as a cache that lacked its card. The name still
/// leads to the lost entry, so that <c>health</c> reports the loss; only readers of files turn to the others.
/// </summary>
public static class SurvivingFileFinder
{
    // Each may have to be read from other nodes.
    private const int MaxCompared = 8;

    /// <summary>
    /// Lists the smaller entries of a commit's model that are not lost, the largest first. Empty unless the commit's
    /// own entry is lost. Reads nothing.
    /// </summary>
    public static List<CatalogueEntry> ListCandidates(
        SwarmSnapshot? snapshot, IEnumerable<ModelView> models, ModelCommit commit)
    {
        bool IsLost(CatalogueEntry entry) => !ModelSourceFinder.GetLostSlices(snapshot, entry.ModelId).IsEmpty;
        var smaller = models.Select(model => model.Entry)
            .Where(entry => entry.Bytes < commit.Entry.Bytes && entry.Model == commit.Model).ToList();
        if (smaller.Count == 0 || !IsLost(commit.Entry)) return [];
        return [.. smaller.Where(entry => !IsLost(entry))
            .OrderByDescending(entry => (entry.FirstCommit.Id == commit.Id, entry.Bytes)).Take(MaxCompared)];
    }

    /// <summary>
    /// Selects the candidates that have nothing but files of the lost torrent. If its manifest is lost too, they must
    /// be of the same commit instead.
    /// </summary>
    public static async Task<List<ModelContent>> SelectAsync(
        ModelContentProvider contents, ModelCommit lost, List<CatalogueEntry> candidates,
        CancellationToken cancellation)
    {
        List<ModelContent> survivors = [];
        if (candidates.Count == 0) return survivors;
        var originals = (await contents.GetAsync(lost.Entry, cancellation)).Content?.Manifest.Files.ToHashSet();
        foreach (var entry in candidates.Where(entry => originals is not null || entry.FirstCommit.Id == lost.Id))
            if ((await contents.GetAsync(entry, cancellation)).Content is { } content
                && originals?.IsSupersetOf(content.Manifest.Files) != false)
                survivors.Add(content);
        return survivors;
    }
}
