using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Publishing;

/// <summary>Renders the ways to download a model. The content is null if it is unavailable.</summary>
internal sealed class SiteDownloads(SitePages pages, ListedModel model, ModelContent? content)
{
    // hf takes larger files only from Hugging Face.
    private const long MaxHubFileBytes = 50_000_000_000;

    private readonly ModelCommit _commit = model.Entry.GetLatestCommit();
    private readonly ImmutableArray<ManifestFile> _files = content?.CommitManifest.Files ?? [];

    private string Folder => ShellQuoting.Quote("./" + Path.GetFileName(model.Entry.Model));

    /// <summary>Renders the way that needs least of a visitor. Of several quantisations, it takes one.</summary>
    public Html RenderRecommended()
    {
        var (tag, files) = SelectQuantisation();
        return Html.Card("fetch", "Download", "", $"""
            {RenderBest(tag, files)}
            <p class="small">See also the <a href="#downloads">other downloads</a>{(content is null ? Html.None
                : Html.Of($""" and the <a href="#files">files</a>"""))}.</p>
            """);
    }

    /// <summary>Renders the ways to get the whole model, except for the recommended one.</summary>
    public Html RenderOthers()
    {
        var isWholeShown = SelectQuantisation().Tag.Length == 0;
        var gateways = ListHubGateways(_files);
        var others = gateways.Skip(isWholeShown ? 1 : 0).ToList();
        return Html.Card("downloads", "Other downloads", "", $"""
            {(isWholeShown && gateways.Count == 0 ? Html.None : RenderRestore("All files", model.Reference))}
            {(model.Quantisations.Length < 2 ? Html.None : Html.Of($"""
                <p class="small">For one quantisation, append it to the model's name, such as
                <code>:{model.Quantisations[0]}</code>.</p>
                """))}
            {(others.Count == 0 ? Html.None : RenderHub("All files", others, []))}
            <p>With qBittorrent, or another client that supports BitTorrent v2:</p>
            <p class="chips"><a href="{model.Site.Magnet}">Magnet link</a>
            {(!model.HasMetadata ? Html.None : Html.Of($"""
                <a href="{SiteLayout.HybridTorrent}" rel="nofollow">.torrent file</a></p>
                <p>With Transmission, aria2 or rtorrent:</p>
                <p class="chips"><a href="{model.Site.Version1Magnet}">v1 magnet link</a>
                <a href="{SiteLayout.Version1Torrent}" rel="nofollow">v1 .torrent file</a>
                """))}</p>{(!_commit.IsAttached ? Html.None : Html.Of($"""
                <p class="small">The torrents have the same weights, with the small files of an earlier commit. The
                files that have changed since are linked <a href="#files">below</a>.</p>
                """))}
            {(ModelName.IsCommit(model.TorrentName) ? Html.None : Html.Of($"""
                <p class="small">Every version of this model has the same folder name in a torrent, so save each in a
                different place.</p>
                """))}
            """);
    }

    private Html RenderBest(string tag, ImmutableArray<ManifestFile> files)
    {
        var isWhole = tag.Length == 0;
        var what = $"{(isWhole ? "All files" : tag)} " +
            $"({ByteSize.Format(isWhole ? _commit.Bytes : files.Sum(file => file.Bytes))})";
        if (!isWhole && files is [var only] && model.Gateways is [var first, ..]
            && content!.Manifest.Files.Contains(only) && first.GetFolder(content) is { } folder)
            return Html.Of($"""
                <p class="chips"><a href="{folder.GetFileUrl(only.Path).AbsoluteUri}" rel="nofollow"
                    >Download <bdi>{what}</bdi></a></p>
                """);
        if (ListHubGateways(files) is [var gateway, ..]) return RenderHub(what, [gateway], isWhole ? [] : files);
        return RenderRestore(what, isWhole ? model.Reference : $"{model.Reference}:{tag}");
    }

    /// <summary>Returns the usual quantisation of a model that is mostly GGUF; or else no tag and all files.</summary>
    private (string Tag, ImmutableArray<ManifestFile> Files) SelectQuantisation()
    {
        var ggufBytes = _files.Where(file => file.Path.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase))
            .Sum(file => file.Bytes);
        var usual = ModelMetadataReplyMapper.FindDefaultQuantisation([.. _files.Select(file => file.Path)]);
        // A command would take such a path for an option.
        if (ggufBytes <= _commit.Bytes / 2 || usual is not var (tag, paths) || paths.Any(path => path.StartsWith('-')))
            return ("", _files);
        return (tag, _files.RemoveAll(file => !paths.Contains(file.Path)));
    }

    private IReadOnlyList<GatewayUrl> ListHubGateways(ImmutableArray<ManifestFile> files) =>
        files.Any(file => file.Bytes > MaxHubFileBytes) ? [] : model.Gateways;

    private Html RenderRestore(string what, string reference) => Html.Of($"""
        <p><bdi>{what}</bdi>, with <a href="../../{SitePages.Index}#fetch">WeightSwarm</a>, which verifies every
        file:</p>
        {pages.RenderCommand(
            $"weightswarm restore {ShellQuoting.Quote(reference)} {Folder} --from {ShellQuoting.Quote(pages.Link)}")}
        """);

    private Html RenderHub(string what, List<GatewayUrl> gateways, ImmutableArray<ManifestFile> files) => Html.Of($"""
        <p><bdi>{what}</bdi>, with Hugging Face's program. The second setting keeps your token on your machine:</p>
        {Html.Each(gateways, gateway => ShellCommandMarkup.Line(FormatHubCommand(gateway, files)))}
        """);

    private string FormatHubCommand(GatewayUrl gateway, ImmutableArray<ManifestFile> files) =>
        string.Join(' ', HubClientSettings.List($"{gateway}")) + " hf download "
        + ShellQuoting.Quote(DatasetName.GetId(_commit.Repository))
        + string.Concat(files.Select(file => $" {ShellQuoting.Quote(file.Path)}"))
        + (_commit.IsDataset ? " --repo-type dataset" : "")
        + $" --revision {ShellQuoting.Quote(_commit.Revision)} --local-dir {Folder}";
}
