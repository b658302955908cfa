using WeightSwarm.Control.Adding;
using WeightSwarm.Control.Replies;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>Renders what adding a model would download and publish, and asks for confirmation.</summary>
internal static class AddModelPreviewPage
{
    private const int MaxFiles = 10_000;
    private const string AlreadyCatalogued =
        "The catalogue has this model already. It is downloaded only if the network has no complete copy.";

    /// <summary>
    /// Returns a string that changes if the model's revision or licence does, or whether the network is private.
    /// </summary>
    public static string GetTerms(PreviewReply preview) =>
        $"{preview.Models[0].Name}@{preview.Models[0].Revision}{GetConditions(preview)}";

    /// <summary>Returns the end of the terms, which does not depend on the selected files.</summary>
    public static string GetConditions(PreviewReply preview) =>
        $" {preview.Models[0].Licence} {preview.PrivateNetwork}";

    /// <summary>Returns the value of a dependency's checkbox, which changes with its revision or licence.</summary>
    public static string GetNeededTerms(PreviewInfo needed) => $"{needed.Reference}|{needed.Revision}|{needed.Licence}";

    public static DashboardPage Render(RepositorySelection selection, FormValues form, string notice = "")
    {
        var (name, preview) = (selection.Repository.Name, selection.Preview);
        return new DashboardPage($"Add {name}", Html.Of($"""
            <h1 class="title">Add <bdi>{name}</bdi>?</h1>
            <div class="stack">
            {(notice.Length == 0 ? Html.None : Html.Of($"""<p class="warnings" role="alert">{notice}</p>"""))}
            {(preview is null ? Html.None : RenderFacts(preview))}
            <section class="card" aria-labelledby="files"><h2 id="files">Files</h2>
            {DashboardActionControls.Owner.Form("add", preview is null ? "Check these files" : "Add this model", "",
                Html.Of($"""
                {AddModelForm.RenderHidden(form)}{RenderFiles(selection)}{RenderNeeded(preview?.Needed, form)}
                {DashboardActionControls.Hidden("terms", preview is null ? "" : GetTerms(preview))}
                """))}
            <p><a href="/add">Do not add it</a></p></section>
            {(preview is not null ? Html.None : Html.Card(
                "again", "Look up again", "", $"{AddModelForm.Render(DashboardActionControls.Owner, form)}"))}
            </div>
            """))
        { Problem = selection.Problem };
    }

    private static Html RenderFiles(RepositorySelection selection) => selection.Repository.Files.Length > MaxFiles
        ? Html.Of($"<p>There are too many files to list. To select some, look it up with patterns under Options.</p>")
        : Html.Of($"""
            {DashboardActionControls.Hidden("commit", selection.Repository.Commit)}{DashboardActionControls.SelectAll}
            <input type="search" class="pick-filter scripted" aria-label="Filter files" placeholder="Filter files">
            <div class="file-list">{Html.Each(selection.Repository.Files.Index(), file => Html.Of($"""
                <label class="choice"><input type="checkbox" class="pick" name="file" value="{file.Index}"
                data-bytes="{file.Item.Bytes}" {(selection.Ticked.Contains(file.Item.Path) ? "checked" : "")}><bdi>{(
                    file.Item.Path)}</bdi> <span class="small">{ByteSize.Format(file.Item.Bytes)}</span></label>
                """))}</div>
            """);

    private static Html RenderNeeded(NeededPreview? needed, FormValues form)
    {
        if (needed is null || needed.Models.Count + needed.Problems.Count == 0) return Html.None;
        bool IsTicked(PreviewInfo model) =>
            form["terms"].Length == 0 || form.GetAll("needed").Contains(GetNeededTerms(model));
        return Html.Of($"""
            {Html.Each(needed.Models, model => Html.Of($"""
                <label class="choice"><input type="checkbox" name="needed" value="{GetNeededTerms(model)}"
                {(IsTicked(model) ? "checked" : "")}><span>Also add <bdi>{model.Reference}</bdi>, which it needs</span>
                <span class="small">{ByteSize.Format(model.Bytes)}, {FormatLicence(model)}</span></label>
                {ShellCommandMarkup.Notes(model.Notes)}
                """))}
            {ShellCommandMarkup.Notes(needed.Problems)}
            """);
    }

    private static Html RenderFacts(PreviewReply preview)
    {
        var model = preview.Models[0];
        var isCatalogued = model.Alike.Length > 0;
        var publishes = !isCatalogued || preview.Needed is { Models.Count: > 0 };
        var proposals = PrePublishNotices.DescribeProposals(
            [model.Proposal, .. preview.Needed?.Models.Select(needed => needed.Proposal) ?? []]);
        return Html.Of($"""
            <section class="card" aria-label="The model">
            <dl class="facts">
            <div><dt>Size</dt><dd id="picked-size">{ByteSize.Format(model.Bytes)} in {(
                Plural.Format(model.Files, "file"))}</dd></div>
            <div id="contents"><dt>Contents</dt><dd>{Html.Each(model.Lines, line => Html.Of($"""
                <bdi>{line.Path}</bdi> <span class="small">{ByteSize.Format(line.Bytes)}</span><br>
                """))}</dd></div>
            <div><dt>Licence</dt><dd>{FormatLicence(model)}</dd></div>
            <div><dt>Source</dt><dd><bdi>{model.Path}</bdi></dd></div>
            {Html.Each(model.Needed, needed => Html.Of($"""
                <div><dt>Needs</dt><dd><bdi>{needed.GetReference()}</bdi>{(
                    needed.IsMissing() ? ", which the network lacks" : "")}</dd></div>
                """))}
            </dl>
            {ShellCommandMarkup.Notes(model.Notes)}
            {(isCatalogued ? Html.Of($"<p>{AlreadyCatalogued}</p>") : Html.None)}
            {(proposals is null ? Html.None : Html.Of($"<p>{proposals}</p>"))}
            {(publishes ? Html.Of($"<p>{PrePublishNotices.DescribeAudience(preview.PrivateNetwork)}</p>") : Html.None)}
            </section>
            """);
    }

    private static string FormatLicence(PreviewInfo model) => model.Licence.Length > 0 ? model.Licence : "not stated";
}
