using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Web.Dashboard.Markup;
using static WeightSwarm.Web.Dashboard.Models.ModelProvenanceSection;

namespace WeightSwarm.Web.Publishing;

/// <summary>Renders a model's page of a published site.</summary>
internal static class SiteModelPage
{
    /// <summary>Renders the page. The content is null if unavailable, and the proof null unless it is valid.</summary>
    public static Html Render(
        SitePages pages, ListedModel model, ModelContent? content, V1.ProofInfo? proof, string card)
    {
        var (entry, site) = (model.Entry.GetLatestCommit(), model.Site);
        return pages.Render(entry.Model, "../../", $"""
            <section class="answer site-answer"><h1><bdi>{entry.Model}</bdi></h1>
            <p class="lead">{SitePages.FormatCopies(site)} on {pages.Date}: {site.Health}.</p>
            <p class="small">The <a href="../../{SitePages.Index}">list of models</a> has the latest count.</p>
            </section>
            <div class="stack">
            {Html.Each(ListWarnings(model), warning => Html.Of($"""<p class="problem">{warning}.</p>"""))}
            {RenderFetching(pages, model)}
            {Html.Card("about", "About", "", $"""
                <dl class="facts">
                {RenderRow("Licence", entry.Licence)}
                {RenderRow("Size", $"{ByteSize.Format(entry.Bytes)} in {Plural.Format(entry.Files, "file")}")}
                {RenderRow("Parameters", SiteModelList.FormatParameters(entry))}
                {RenderRow("Quantisation", SiteModelList.FormatQuantisation(model))}
                {RenderRow("Architecture", entry.WeightMetadata?.Architecture ?? "")}
                {RenderRow("Revision", entry.Revision)}{Html.Each(
                    model.Entry.ListCommits().Reverse().Where(commit => commit != entry),
                    commit => RenderRow("Other commit", commit.Revision))}
                {RenderRow("Proof", DescribeProof(proof))}
                {RenderRow("Origin", entry.Origin.Length > 0 ? entry.Origin : entry.Source)}
                {RenderRow("Status", SitePages.FormatOrigin(site))}
                {RenderRow("Added", SitePages.FormatDate(site.AddedMs))}
                {RenderRow("Model id", entry.ModelId.ToString())}
                </dl>
                """)}
            {RenderRelatives(model)}
            {(content is null ? Html.None : RenderFiles(content, pages.Sources.Gateways))}
            {(card.Length == 0 ? Html.None : Html.Card("model-card", "Model card", "", $"""
                <p class="small">Written by the model's authors. Images and HTML are left out, and a very long card is
                cut short.</p>
                <div class="markdown">{Html.FromMarkdown(card)}</div>
                """))}
            </div>
            """);
    }

    public static Html RenderRelatives(ListedModel model) => model.Relatives.Count == 0 ? Html.None
        : Html.Card("related", "Other revisions and related models", "", $"""
            <ul class="versions">{Html.Each(model.Relatives, other => Html.Of($"""
                <li><a href="../../{other.GetPath(SitePages.Index)}"><bdi>{other.Entry.Model}</bdi></a>
                <span class="small">{SiteModelList.FormatVersion(other)}</span></li>
                """))}</ul>
            """);

    private static Html RenderFetching(SitePages pages, ListedModel model)
    {
        var folder = "./" + Path.GetFileName(model.Entry.Model);
        var command = $"weightswarm restore {ShellQuoting.Quote(model.Reference)} {ShellQuoting.Quote(folder)} " +
            $"--from {ShellQuoting.Quote(pages.Link)}";
        return Html.Card("fetch", "Fetch this model", "", $"""
            <p>With <a href="../../{SitePages.Index}#fetch">WeightSwarm</a>, which verifies every file:</p>
            {pages.RenderCommand(command)}
            {(model.Quantisations.Length < 2 ? Html.None : Html.Of($"""
                <p class="small">For one quantisation, append it to the model's name, such as
                <code>:{model.Quantisations[0]}</code>.</p>
                """))}
            {(pages.Sources.Gateways.Count == 0 ? Html.None : Html.Of($"""
                <p>With a browser or curl, use the <a href="#files">file links</a>. With Hugging Face's tools:</p>
                {Html.Each(pages.Sources.Gateways, gateway => ShellCommandMarkup.Line(
                    FormatHubCommand(gateway, model.Entry.GetLatestCommit(), folder)))}
                """))}
            <p>With qBittorrent, or another client that supports BitTorrent v2:</p>
            <p class="chips"><a href="{model.Site.Magnet}">Magnet link</a>
            {(!model.HasMetadata ? Html.None : Html.Of($"""
                <a href="{SiteLayout.HybridTorrent}">.torrent file</a></p>
                <p>With Transmission, aria2 or rtorrent:</p>
                <p class="chips"><a href="{model.Site.Version1Magnet}">v1 magnet link</a>
                <a href="{SiteLayout.Version1Torrent}">v1 .torrent file</a>
                """))}</p>{(model.Entry.GetLatestCommit().Attachment is null ? Html.None : Html.Of($"""
                <p class="small">The torrents have the same weights, with the small files of an earlier commit. The
                files that have changed since are linked <a href="#files">below</a>.</p>
                """))}
            {(ModelName.IsCommit(model.TorrentName) ? Html.None : Html.Of($"""
                <p class="small">Every version of this model has the same folder name in a torrent, so save each in a
                different place.</p>
                """))}
            """);
    }

    private static string FormatHubCommand(GatewayUrl gateway, CatalogueEntry entry, string folder) =>
        $"HF_ENDPOINT={ShellQuoting.Quote($"{gateway}")} hf download " +
        ShellQuoting.Quote(DatasetName.GetId(entry.Repository)) + (entry.IsDataset ? " --repo-type dataset" : "") +
        $" --revision {ShellQuoting.Quote(entry.Revision)} --local-dir {ShellQuoting.Quote(folder)}";

    private static Html RenderFiles(ModelContent content, IReadOnlyList<GatewayUrl> gateways)
    {
        var folders = gateways.Select(gateway => gateway.GetFolder(content)).OfType<OriginUrl>().ToList();
        var attached = CommitAttachment.ListFiles(content.CommitManifest, content.Manifest).ToHashSet();
        return Html.Card("files", "Files", "", $"""
            <table><tr><th>Name and SHA-256</th><th>Size</th></tr>
            {Html.Each(content.CommitManifest.Files, file => Html.Of($"""
                <tr><td>{RenderLink(file)} <code>{file.Sha256.ToString()}</code></td>
                <td>{ByteSize.Format(file.Bytes)}</td></tr>
                """))}</table>
            """);

        Html RenderLink(ManifestFile file) => !attached.Contains(file) ? RenderName(file.Path) : Html.Of($"""
            <a href="{CommitAttachment.GetFileName(file.Sha256)}" download="{ModelPath.GetFileName(file.Path)}"
                ><bdi>{file.Path}</bdi></a>
            """);

        Html RenderName(string path) => folders.Count == 0 ? Html.Of($"<bdi>{path}</bdi>") : Html.Of($"""
            <a href="{folders[0].GetFileUrl(path).AbsoluteUri}"><bdi>{path}</bdi></a>{Html.Each(
                folders.Skip(1), other => Html.Of($"""
                     <a class="small" href="{other.GetFileUrl(path).AbsoluteUri}">from {other.Host}</a>
                    """))}
            """);
    }

    private static IEnumerable<string> ListWarnings(ListedModel model) => model.HasMetadata
        ? ModelWarnings.List(model.Site)
        : ModelWarnings.List(model.Site)
            .Append("No online node could supply this model's file list and .torrent. Try the magnet link");

    // Files outside Git LFS can be compared with the commit only by a node that has them.
    private static string DescribeProof(V1.ProofInfo? proof) => (proof?.FilesBySha256 + proof?.FilesCompared) switch
    {
        null => "None verified. The files are checked only against the hashes in the catalogue.",
        var matched when matched >= proof!.Files => $"Proved commit {proof.Commit}: every file matches it.",
        var matched => $"{matched} of {proof!.Files} files match commit {proof.Commit}. The publisher does not store " +
            "the others; WeightSwarm checks them when you fetch the model.",
    };
}
