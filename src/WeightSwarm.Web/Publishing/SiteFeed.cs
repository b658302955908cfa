using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Publishing;

/// <summary>An RSS 2.0 feed for torrent clients, newest models first.</summary>
internal sealed record SiteFeed(string File, string Title, bool IsVersion1, Func<ListedModel, bool> Includes)
{
    public static ImmutableArray<SiteFeed> All { get; } =
    [
        new("at-risk.xml", "Models at risk", IsVersion1: false, model => model.IsAtRisk),
        new("feed.xml", "All models", IsVersion1: false, _ => true),
        new("feed-v1.xml", "All models, v1 torrents", IsVersion1: true, model => model.HasMetadata),
    ];

    /// <summary>Renders the feed. RSS has no relative links, so an empty URL gives magnet links.</summary>
    public string Render(string network, string url, IEnumerable<ListedModel> models)
    {
        var items = models.Where(Includes).OrderByDescending(model => model.Site.AddedMs);
        // XML forbids these two characters even when they are escaped.
        return Html.Of($"""
            <?xml version="1.0" encoding="utf-8"?>
            <rss version="2.0"><channel>
            <title>{network}: {Title}</title>
            <link>{url}{SitePages.Index}</link>
            <description>Model weights preserved by {network}</description>
            {Html.Each(items, model => RenderItem(model, url))}</channel></rss>
            """).ToString().Replace("&#xFFFE;", "").Replace("&#xFFFF;", "");
    }

    private Html RenderItem(ListedModel model, string url)
    {
        var (entry, id) = (model.Entry, model.Entry.ModelId.ToString());
        var magnet = IsVersion1 ? model.Site.Version1Magnet : model.Site.Magnet;
        var torrent = url.Length == 0 || !model.HasMetadata ? magnet
            : url + model.GetPath(IsVersion1 ? SiteLayout.Version1Torrent : SiteLayout.HybridTorrent);
        // The id keeps titles unique, because clients drop an item whose title they have seen.
        return Html.Of($"""
            <item><title>{ModelReferenceResolver.FormatShortName(entry)} [{id[..12]}]</title>
            <guid isPermaLink="false">{id}</guid>
            <link>{(url.Length == 0 ? magnet : url + model.GetPath(SitePages.Index))}</link>
            <pubDate>{SitePages.FormatDate(model.Site.AddedMs, "r")}</pubDate>
            <description>{ByteSize.Format(entry.Bytes)}, {Plural.Format(entry.Files, "file")}</description>
            <enclosure url="{torrent}" length="{entry.Bytes}" type="application/x-bittorrent"/></item>

            """);
    }
}
