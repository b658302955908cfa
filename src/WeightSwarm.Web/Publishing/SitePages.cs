using WeightSwarm.Control.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Publishing;

/// <summary>Renders a site's index and the parts that its pages share. <c>url</c> is empty if unknown.</summary>
internal sealed class SitePages(string network, string url, string key, LinkSources sources, long nowMs)
{
    public const string Index = "index.html";

    public static ImmutableArray<string> Assets { get; } = ["icon.svg", "page.css", "page.js", "site.css", "site.js"];

    /// <summary>The site's URL with its key. The script replaces the placeholder for an unknown URL.</summary>
    public string Link => $"{(url.Length > 0 ? url : "SITE_URL")}#key={key}";

    /// <summary>The UTC date on which the copies were counted.</summary>
    public string Date => FormatDate(nowMs);

    /// <summary>A text that changes when every model's page must be rendered again.</summary>
    public string Version { get; } = string.Join(
        '\n', [DaemonVersion.Text, network, url, key, sources.IsInDht, .. sources.Seeders, .. sources.Gateways]);

    /// <summary>The sources that all models have in common.</summary>
    public LinkSources Sources => sources;

    public static string FormatDate(long unixMs, string format = "d MMMM yyyy") => DateTimeOffset
        .FromUnixTimeMilliseconds(Math.Clamp(unixMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        .ToString(format, CultureInfo.InvariantCulture);

    public static string FormatCopies(SiteModel model) => model.Health == SiteListing.Unknown
        ? "Copies not counted" : $"{model.Copies} of {Plural.Format(model.Target, "copy", "copies")}";

    /// <summary>Words the risk of loss, and says how many copies are paused, unchecked or on probation.</summary>
    public static string FormatHealth(ListedModel model) =>
        FormatRisk(model.Site) + (model.Conditions.Length > 0 ? $" ({model.Conditions})" : "");

    // On a download page, "safe" would read as a verdict on malware.
    private static string FormatRisk(SiteModel model) => model.Health switch
    {
        "safe" => "fully preserved",
        "thin" => "needs more copies",
        "endangered" or "critical" => "at risk of loss",
        "unreachable" => "copies unreachable",
        "lost" => "no complete copy",
        _ => "availability unknown",
    };

    public static string FormatOrigin(SiteModel model) => model.OriginState switch
    {
        "" => "",
        "there" => "Still at its origin",
        "licence-changed" => "Relicensed at its origin",
        "gone" => "Gone from its origin",
        var state => $"{SentenceFormatter.Capitalise(state)} at its origin",
    };

    /// <summary>Renders a command that contains <see cref="Link"/>.</summary>
    public Html RenderCommand(string command) => Html.Of($"""
        {ShellCommandMarkup.Line(command)}{(url.Length > 0 ? Html.None : Html.Of($"""
            <p class="small url-hint">Replace SITE_URL with the address of this page, up to any # in it.</p>
            """))}
        """);

    /// <summary>
    /// Renders a document. <paramref name="root"/> is the relative path to the top of the site. Crawlers may follow
    /// only the links of the index, which lead to every model's page and to no weights.
    /// </summary>
    public Html Render(string title, string root, HtmlInterpolationHandler main) => Html.Of($"""
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta http-equiv="Content-Security-Policy" content="default-src 'self'; base-uri 'none'; form-action 'none'">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        {(root.Length == 0 ? Html.None : Html.Of($"""<meta name="robots" content="nofollow">"""))}
        <title>{title} · {network}</title>
        <link rel="icon" href="{root}assets/icon.svg" type="image/svg+xml">
        <link rel="stylesheet" href="{root}assets/page.css"><link rel="stylesheet" href="{root}assets/site.css">
        <link rel="alternate" type="application/rss+xml" title="All models" href="{root}feed.xml">
        <script src="{root}assets/page.js" defer></script><script src="{root}assets/site.js" defer></script>
        </head>
        <body>
        <header class="top">
        <a class="brand" href="{root}{Index}"><img src="{root}assets/icon.svg" alt="" width="30" height="30"
            ><bdi>{network}</bdi></a>
        <nav aria-label="Main"><a href="{root}{Index}">Models</a><a href="{root}{Index}#fetch">How to fetch</a>
        <a href="{root}{Index}#help">How to help</a></nav>
        </header>
        <main data-refresh="0">{Html.Of(main)}</main>
        <footer class="foot"><p>Published with WeightSwarm. Each model has its own licence.
        <a href="{root}{SiteLayout.Catalogue}">{SiteLayout.Catalogue}</a> is signed with the key {key}.</p></footer>
        </body>
        </html>
        """);

    public Html RenderIndex(
        IReadOnlyList<ListedModel> models, SiteCapacity capacity, InviteWithNotes? invite, string[] packages)
    {
        // A name has one row, even if only some of its revisions have vanished.
        var vanished = models.Where(model => model.Site.IsVanished).Select(model => model.Entry.Model)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var byVanished = models.ToLookup(model => vanished.Contains(model.Entry.Model));
        var size = ByteSize.Format(models.Sum(model => model.Entry.Bytes));
        var help = new SiteHelp(this, capacity, invite);
        return Render("Preserved models", "", $"""
            <section class="answer site-answer">
            <h1>{(models.Count == 0 ? "No models yet" : $"{Plural.Format(models.Count, "model")}, {size}")}</h1>
            <p class="lead">Volunteers keep verified copies of openly released model weights. Anyone can fetch them,
            without an account.</p>
            <p class="small">Figures as of {Date} (UTC).</p></section>
            {help.RenderAppeal(models.Select(model => model.Site))}
            {(models.Count == 0 ? Html.None : SiteModelList.Finder)}
            {SiteModelList.Render("vanished", "Vanished from their origin", byVanished[true])}
            {SiteModelList.Render("listed", byVanished.Contains(true) ? "Other models" : "Models", byVanished[false])}
            <div class="stack">{RenderFetching(packages)}{help.RenderWays()}</div>
            """);
    }

    private Html RenderFetching(string[] packages) => Html.Card("fetch", "How to fetch", "", $"""
        {(sources.Gateways.Count == 0 ? Html.None : Html.Of($"""
            <p>Each model's page links to its files, for a browser or curl, and has a command for Hugging Face's
            <code>hf download</code>.</p>
            """))}
        <p>Each model's page has a magnet link and a .torrent file for a BitTorrent client such as qBittorrent,
        Transmission or aria2. You need nothing else.</p>
        <p>The WeightSwarm program also checks this site's signature and each model's commit. It needs no service, root
        access or invite for that. A key that you copy from this page protects you only against later changes; if you
        have the publisher's link from elsewhere, use that.</p>
        <h3 id="install">Install WeightSwarm</h3>
        {(packages.Length > 0 ? Html.Of($"""
            <p class="chips">{Html.Each(
                packages, name => Html.Of($"""<a href="{Uri.EscapeDataString(name)}">{name}</a>"""))}</p>
            """) : Html.Of($"""
            <p>Ask this site's publisher for a package, or run <code>./deploy/build</code> in its source code.
            <code>./deploy/build deb</code> makes a Debian package, which includes the service.</p>
            """))}
        <p>It can then list these models:</p>
        {RenderCommand($"weightswarm ls --from {ShellQuoting.Quote(Link)}")}
        """);
}
