using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>The files of a model.</summary>
internal static class FilesSection
{
    private const int MaxShown = 300;

    /// <param name="show">What <c>show</c> says.</param>
    public static Html Of(ShowReply show) => Html.Of($"""
        <section class="card" aria-labelledby="files">
        <h2 id="files">Its files</h2>
        <p class="small">{Plural.Format(show.Model.Files, "file")}, {ByteSize.Format(show.Model.Bytes)}</p>
        {(show.Files.Count == 0 ? Html.Of($"<p>No node that can be reached has the list now.</p>") : Html.Of($"""
            <details id="list"><summary>Show them</summary>
            <table><thead><tr><th scope="col">File</th><th scope="col">Size</th></tr></thead><tbody>{Html.Each(
                show.Files.OrderByDescending(file => file.Bytes).Take(MaxShown),
                file => Html.Of($"<tr><td><bdi>{file.Path}</bdi></td><td>{ByteSize.Format(file.Bytes)}</td></tr>")
                )}</tbody></table>
            {(show.Files.Count <= MaxShown ? Html.None
                : Html.Of($"<p>And {show.Files.Count - MaxShown} smaller ones.</p>"))}
            </details>
            """))}
        </section>
        """);
}
