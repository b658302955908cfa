using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Web.Dashboard.Markup;
using static WeightSwarm.Web.Dashboard.Models.ModelProvenanceSection;

namespace WeightSwarm.Web.Publishing;

/// <summary>Renders a model's page of a published site.</summary>
internal static class SiteModelPage
{
    private const int MaxTaskLength = 40;

    /// <summary>Renders the page. The content and the proof are null if unavailable.</summary>
    public static Html Render(
        SitePages pages, ListedModel model, ModelContent? content, V1.ProofInfo? proof, ShownCard card)
    {
        var (commit, site) = (model.Entry.GetLatestCommit(), model.Site);
        // A browser checks nothing, so it gets no link to a file that may be false.
        var isContradicted = proof is { WrongFile: true };
        if (isContradicted) model = model with { Gateways = [] };
        var warnings = ListWarnings(model, commit);
        if (proof is { Problem.Length: > 0 }) warnings = warnings.Prepend($"The commit proof fails: {proof.Problem}");
        var downloads = new SiteDownloads(pages, model, content);
        return pages.Render(commit.Model, "../../", $"""
            <section class="answer site-answer"><h1><bdi>{commit.Model}</bdi></h1>
            {(site.IsVanished ? Html.Of($"""<p class="lead gone">{SitePages.FormatOrigin(site)}.</p>""") : Html.None)}
            <p class="lead">{Summarise(commit, card.Task)}</p>
            <p class="small">{SitePages.FormatCopies(site)} on {pages.Date}: {SitePages.FormatHealth(model)}.
            That says nothing about whether the model is harmless to run.</p>
            </section>
            <div class="stack">
            {Html.Each(warnings, warning => Html.Of($"""<p class="problem">{warning}.</p>"""))}
            {downloads.RenderRecommended()}
            {(card.Body.IsEmpty ? Html.None : Html.Card("model-card", "Model card", "", $"""
                <p class="small">Written by the model's authors. Images are left out, and a very long card is cut
                short.</p>
                <div class="markdown">{card.Body}</div>
                """))}
            {downloads.RenderOthers()}
            {(content is null ? Html.None : RenderFiles(content, model.Gateways, linksAttached: !isContradicted))}
            {Html.Card("about", "Details", "", $"""
                <dl class="facts">
                {RenderRow("Licence", commit.Entry.Licence)}
                {RenderRow("Size", $"{ByteSize.Format(commit.Bytes)} in {Plural.Format(commit.Files, "file")}")}
                {RenderRow("Parameters", SiteModelList.FormatParameters(commit.Entry))}
                {RenderRow("Quantisation", SiteModelList.FormatQuantisation(model))}
                {RenderRow("Architecture", commit.Entry.WeightMetadata?.Architecture ?? "")}
                {RenderRow("Revision", model.FormatRevision(commit))}{Html.Each(
                    model.Entry.ListCommits().Reverse().Where(other => other != commit),
                    other => RenderRow("Other commit", model.FormatRevision(other)))}
                {RenderRow("Proof", DescribeProof(proof))}
                {RenderRow("Origin", commit.Origin.Length > 0 ? commit.Origin : commit.Entry.Source)}
                {RenderRow("Status", site.IsVanished ? "" : SitePages.FormatOrigin(site))}
                {RenderRow("Added", SitePages.FormatDate(site.AddedMs))}
                {RenderRow("Model id", commit.ModelId.ToString())}
                </dl>
                """)}
            {RenderRelatives(model)}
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

    private static string Summarise(ModelCommit commit, string task) => SiteModelList.Join(
        task.Length is > 0 and <= MaxTaskLength ? SentenceFormatter.Capitalise(task.Replace('-', ' ')) : "",
        SiteModelList.FormatParameters(commit.Entry) is { Length: > 0 } count ? $"{count} parameters" : "",
        ByteSize.Format(commit.Bytes), commit.Entry.Licence.Length > 0 ? $"Licence: {commit.Entry.Licence}" : "");

    private static Html RenderFiles(ModelContent content, IReadOnlyList<GatewayUrl> gateways, bool linksAttached)
    {
        var folders = gateways.Select(gateway => gateway.GetFolder(content)).OfType<OriginUrl>().ToList();
        var attached = linksAttached
            ? CommitAttachment.ListFiles(content.CommitManifest, content.Manifest).ToHashSet() : [];
        return Html.Card("files", "Files", "", $"""
            <table><tr><th>Name and SHA-256</th><th>Size</th></tr>
            {Html.Each(content.CommitManifest.Files, file => Html.Of($"""
                <tr><td>{RenderLink(file)} <code>{file.Sha256.ToString()}</code></td>
                <td>{ByteSize.Format(file.Bytes)}</td></tr>
                """))}</table>
            """);

        Html RenderLink(ManifestFile file) => !attached.Contains(file) ? RenderName(file.Path) : Html.Of($"""
            <a href="{CommitAttachment.GetFileName(file.Sha256)}" download="{ModelPath.GetFileName(file.Path)}"
                rel="nofollow"><bdi>{file.Path}</bdi></a>
            """);

        Html RenderName(string path) => folders.Count == 0 ? Html.Of($"<bdi>{path}</bdi>") : Html.Of($"""
            <a href="{folders[0].GetFileUrl(path).AbsoluteUri}" rel="nofollow"><bdi>{path}</bdi></a>{Html.Each(
                folders.Skip(1), other => Html.Of($"""
                     <a class="small" href="{other.GetFileUrl(path).AbsoluteUri}" rel="nofollow">from {other.Host}</a>
                    """))}
            """);
    }

    private static IEnumerable<string> ListWarnings(ListedModel model, ModelCommit commit) => model.HasMetadata
        ? ModelWarnings.List(model.Site, commit)
        : ModelWarnings.List(model.Site, commit)
            .Append("No online node could supply this model's file list and .torrent. Try the magnet link");

    private static string DescribeProof(V1.ProofInfo? proof) => proof switch
    {
        null => "None verified. The files are checked only against the hashes in the catalogue.",
        { Problem.Length: > 0 } => $"Failed: {proof.Problem}.",
        _ when proof.FilesCompared >= proof.Files => $"Proved commit {proof.Commit}: every file matches it.",
        _ => $"The file list matches commit {proof.Commit}. The publisher checked the contents of " +
            $"{proof.FilesCompared} of {proof.Files} files; WeightSwarm checks all when you restore the model.",
    };
}
