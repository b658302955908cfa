using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

internal static class ModelFilesSection
{
    private const int MaxShown = 300;

    public static Html Render(ShowReply show, DashboardActionControls controls) => Html.Of($"""
        <section class="card" aria-labelledby="files">
        <h2 id="files">Files</h2>
        <p class="small">{Plural.Format(show.Model.Files, "file")}, {ByteSize.Format(show.Model.Bytes)}</p>
        {(show.Files.Count == 0 ? Html.Of($"<p>No reachable node currently has the file list.</p>") : Html.Of($"""
            <details id="list"><summary>Show files</summary>
            <table><thead><tr><th scope="col">File</th><th scope="col">Size</th></tr></thead><tbody>{Html.Each(
                show.Files.OrderByDescending(file => file.Bytes).Take(MaxShown),
                file => Html.Of($"""
                    <tr><td><bdi>{(!controls.IsOwner ? Html.Of($"{file.Path}") : Html.Of($"""
                        <a href="{ModelDownloadEndpoint.GetFileUrl(show.Model.InfoHashV2, file.Path)}">{file.Path}</a>
                        """))}</bdi></td><td>{ByteSize.Format(file.Bytes)}</td></tr>
                    """))}</tbody></table>
            {(show.Files.Count <= MaxShown ? Html.None
                : Html.Of($"<p>And {Plural.Format(show.Files.Count - MaxShown, "smaller file")}.</p>"))}
            </details>
            """))}
        </section>
        """);
}
