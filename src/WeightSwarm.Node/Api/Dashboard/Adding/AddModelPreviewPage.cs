using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Adding;

/// <summary>Renders what adding a model would download and publish, and asks for confirmation.</summary>
internal static class AddModelPreviewPage
{
    private const int MaxFiles = 12;

    /// <summary>
    /// Returns a string that changes if the model's revision or licence does, or whether the network is private.
    /// </summary>
    public static string GetTerms(PreviewReply preview) =>
        $"{preview.Models[0].Name}@{preview.Models[0].Revision} {preview.Models[0].Licence} {preview.PrivateNetwork}";

    public static DashboardPage Render(PreviewReply preview, FormValues form)
    {
        var model = preview.Models[0];
        return new DashboardPage($"Add {model.Name}", Html.Of($"""
            <h1 class="title">Add <bdi>{model.Name}</bdi>?</h1>
            <div class="stack">
            <section class="card" aria-label="The model">
            <dl class="facts">
            <div><dt>Size</dt><dd>{ByteSize.Format(model.Bytes)} in {Plural.Format(model.Files, "file")}</dd></div>
            <div><dt>Licence</dt><dd>{(model.Licence.Length > 0 ? model.Licence : "not stated")}</dd></div>
            <div><dt>Source</dt><dd><bdi>{model.Path}</bdi></dd></div>
            {Html.Each(model.Needed, needed => Html.Of($"""
                <div><dt>Needs</dt><dd><bdi>{needed.Model}</bdi>{(
                    needed.State is "none" or "lost" ? ", which the network lacks: add it as well" : "")}</dd></div>
                """))}
            </dl>
            {Html.Each(model.Notes, note => Html.Of($"""
                <p class="why">{ShellCommandMarkup.Inline(SentenceFormatter.Capitalise(note))}</p>
                """))}
            <p>{(model.Alike.Length > 0
                ? "The catalogue has this model already. It is downloaded only if the network has no complete copy."
                : PrePublishNotices.DescribeAudience(preview.PrivateNetwork))}</p>
            {DashboardActionControls.Owner.Form("add", "Add this model", "", Html.Of($"""
                {AddModelForm.RenderHidden(form)}{DashboardActionControls.Hidden("terms", GetTerms(preview))}
                """))}
            <p><a href="/add">Do not add it</a></p>
            </section>
            <section class="card" aria-labelledby="files">
            <h2 id="files">Files</h2>
            <table><thead><tr><th scope="col">File</th><th scope="col">Size</th></tr></thead><tbody>{Html.Each(
                model.Largest.Take(MaxFiles),
                file => Html.Of($"<tr><td><bdi>{file.Path}</bdi></td><td>{ByteSize.Format(file.Bytes)}</td></tr>")
                )}</tbody></table>
            {(model.Files <= MaxFiles ? Html.None
                : Html.Of($"<p>And {Plural.Format(model.Files - MaxFiles, "smaller file")}.</p>"))}
            </section>
            </div>
            """));
    }
}
