using WeightSwarm.Import.Sites;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Publishing;

/// <summary>An RSS 2.0 feed for torrent clients, newest items first.</summary>
/// <param name="File">The feed's path in the site.</param>
/// <param name="Title">Its title, after the network's name.</param>
/// <param name="IsVersion1">Whether it offers the v1 torrents.</param>
/// <param name="GetDateMs">Returns when an item entered the feed, in Unix milliseconds; null to leave it out.</param>
internal sealed record SiteFeed(string File, string Title, bool IsVersion1, Func<SiteFeedItem, long?> GetDateMs)
{
    public static ImmutableArray<SiteFeed> All { get; } =
    [
        new("at-risk.xml", "Models at risk", IsVersion1: false, item => item.AtRiskSinceMs),
        new("feed.xml", "All models", IsVersion1: false, item => item.Model.Site.AddedMs),
        new("feed-v1.xml", "All models, v1 torrents", IsVersion1: true,
            item => item.Model.HasMetadata ? item.Model.Site.AddedMs : null),
    ];

    /// <summary>Renders the feed. RSS has no relative links, so an empty URL gives magnet links.</summary>
    public string Render(string network, string url, IEnumerable<SiteFeedItem> all)
    {
        var items = all.Where(item => GetDateMs(item) is not null).OrderByDescending(GetDateMs);
        // XML forbids these two characters even when they are escaped.
        return Html.Of($"""
            <?xml version="1.0" encoding="utf-8"?>
            <rss version="2.0"><channel>
            <title>{network}: {Title}</title>
            <link>{url}{SitePages.Index}</link>
            <description>Model weights preserved by {network}</description>
            {Html.Each(items, item => RenderItem(item.Model, GetDateMs(item)!.Value, url))}</channel></rss>
            """).ToString().Replace("&#xFFFE;", "").Replace("&#xFFFF;", "");
    }

    private Html RenderItem(ListedModel model, long dateMs, string url)
    {
        var (entry, id) = (model.Entry, model.Entry.ModelId.ToString());
        var magnet = IsVersion1 ? model.Site.Version1Magnet : model.Site.Magnet;
        var torrent = url.Length == 0 || !model.HasMetadata ? magnet
            : url + model.GetPath(IsVersion1 ? SiteLayout.Version1Torrent : SiteLayout.HybridTorrent);
        // Clients drop an item whose title or guid they have seen, or that is older than those they keep.
        var again = dateMs == model.Site.AddedMs ? "" : FormattableString.Invariant($"-{dateMs}");
        return Html.Of($"""
            <item><title>{entry.ShortName} [{id[..12]}{again}]</title>
            <guid isPermaLink="false">{id}{again}</guid>
            <link>{(url.Length == 0 ? magnet : url + model.GetPath(SitePages.Index))}</link>
            <pubDate>{SitePages.FormatDate(dateMs, "r")}</pubDate>
            <description>{ByteSize.Format(entry.Bytes)}, {Plural.Format(entry.Files, "file")}</description>
            <enclosure url="{torrent}" length="{entry.Bytes}" type="application/x-bittorrent"/></item>

            """);
    }
}
