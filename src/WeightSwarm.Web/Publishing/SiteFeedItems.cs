using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Web.Publishing;

/// <summary>A model in the feeds. <c>AtRiskSinceMs</c> is in Unix milliseconds, or null if it is not at risk.</summary>
internal sealed record SiteFeedItem(ListedModel Model, long? AtRiskSinceMs);

/// <summary>Decides which models a subscriber can safely download unattended, and dates those at risk.</summary>
internal static class SiteFeedItems
{
    /// <summary>Selects the items, and keeps their dates in the site's record for the next update.</summary>
    public static List<SiteFeedItem> Select(
        IReadOnlyList<ListedModel> models, Dictionary<string, string> record, Func<Hash256, bool> wasPublished,
        ContentAddressedStore content, long nowMs)
    {
        var kept = RemoveOverwriting(models, entry =>
            content.Read(entry.ManifestHash).Bytes is { } bytes ? Manifest.Parse(bytes).Manifest?.Files : null);
        return [.. kept.Select(model => new SiteFeedItem(model, UpdateRiskDate(model, record, wasPublished, nowMs)))];
    }

    /// <summary>
    /// Leaves out each model that would overwrite a file of an earlier one. A client saves a torrent under its name,
    /// which revisions without a commit share. The earlier one stays, because subscribers already have it.
    /// </summary>
    internal static IEnumerable<ListedModel> RemoveOverwriting(
        IEnumerable<ListedModel> models, Func<CatalogueEntry, ImmutableArray<ManifestFile>?> listFiles)
    {
        foreach (var same in models.GroupBy(model => model.TorrentName, StringComparer.OrdinalIgnoreCase))
        {
            var saved = new Dictionary<string, Hash256>();
            var (isFirst, isUnknown) = (true, false);
            foreach (var model in same.OrderBy(one => one.Site.AddedMs).ThenBy(one => one.Entry.ModelId))
            {
                var files = same.Count() == 1 ? [] : listFiles(model.Entry);
                if (!isFirst && (isUnknown || files is null
                    || files.Value.Any(file => saved.GetValueOrDefault(file.Path, file.Sha256) != file.Sha256)))
                    continue;
                (isFirst, isUnknown) = (false, files is null);
                foreach (var file in files ?? []) saved[file.Path] = file.Sha256;
                yield return model;
            }
        }
    }

    /// <summary>Returns when a model became at risk. The record keeps that with the model's manifest.</summary>
    internal static long? UpdateRiskDate(
        ListedModel model, Dictionary<string, string> record, Func<Hash256, bool> wasPublished, long nowMs)
    {
        var key = model.GetPath(SiteLayout.Manifest);
        if (!model.IsAtRisk)
        {
            // A restart of this node must not make the model a new item.
            if (model.Site.Health != SiteListing.Unknown) record[key] = "";
            return null;
        }

        if (!long.TryParse(record.GetValueOrDefault(key), CultureInfo.InvariantCulture, out var sinceMs))
            sinceMs = wasPublished(model.Entry.ModelId) ? nowMs : model.Site.AddedMs;
        record[key] = sinceMs.ToString(CultureInfo.InvariantCulture);
        return sinceMs;
    }
}
