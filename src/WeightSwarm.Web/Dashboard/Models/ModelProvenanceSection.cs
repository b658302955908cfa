using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>
/// Renders where a model was downloaded from and whether its files match the Git commit there. The <c>proof</c>
/// argument is null while that match is being checked. <c>origin</c> is null if the download URL's status is unknown.
/// </summary>
internal static class ModelProvenanceSection
{
    public static Html Render(ShowReply show, ProofInfo? proof, OriginInfo? origin, DateTimeOffset now) =>
        Html.Card("origin", "Origin", "", $"""
        <dl class="facts">
        {RenderRow("Source", RenderAddress(show.Model.Source))}
        {(show.Model.Origin == show.Model.Source
            ? Html.None : RenderRow("Download URL", RenderAddress(show.Model.Origin)))}
        {RenderRow(
            "Last check",
            origin is null ? "" : $"{DashboardTimeFormatter.FormatAge(origin.LookedMs, now)}: it {origin.Words}")}
        {RenderRow("Licence", show.Model.Licence)}
        {RenderRow("Revision", show.Model.Revision)}{Html.Each(
            show.Commits.Reverse().Where(commit => commit.Revision != show.Model.Revision),
            commit => RenderRow("Other commit", commit.Revision))}
        {RenderRow("Proof", show.ProofKept ? Render(proof) : Html.Of($"None was stored when the model was added."))}
        {RenderRow("Findable", RenderFindable(show.Findable))}
        </dl>
        """);

    /// <summary>Renders one row of a definition list; nothing if the value is empty.</summary>
    public static Html RenderRow(string name, Html value) =>
        value.IsEmpty ? Html.None : Html.Of($"<div><dt>{name}</dt><dd>{value}</dd></div>");

    public static Html RenderRow(string name, string text) =>
        RenderRow(name, text.Length == 0 ? Html.None : Html.Of($"<bdi>{text}</bdi>"));

    private static Html RenderFindable(FindableInfo? findable) =>
        findable is null ? Html.None : ShellCommandMarkup.Inline($"{SentenceFormatter.Capitalise(findable.Text)}.");

    private static Html Render(ProofInfo? proof)
    {
        if (proof is null) return Html.Of($"Being checked…");
        if (proof.Problem.Length > 0)
            return ShellCommandMarkup.Plain($"{SentenceFormatter.Capitalise(proof.Problem)}.");
        var date = proof.CommittedMs == 0 ? "" : DateTimeOffset.FromUnixTimeMilliseconds((long)proof.CommittedMs)
            .ToString("', dated 'd MMMM yyyy", CultureInfo.InvariantCulture);
        return Html.Of($"""
            The file list matches commit {proof.Commit[..12]}{date}
            {(proof.Title.Length == 0 ? Html.None : Html.Of($"<q><bdi>{proof.Title}</bdi></q>"))}
            (contents checked: {proof.FilesCompared} of {Plural.Format(proof.Files, "file")})
            """);
    }

    /// <summary>Renders a catalogue entry's source address, as a link only if it is an http or https URL.</summary>
    private static Html RenderAddress(string text) =>
        text.Length == 0 ? Html.None
        : Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "https" or "http" ? Html.Of(
            $"<a href=\"{text}\" rel=\"noreferrer noopener external\"><bdi>{text}</bdi></a>")
        : Html.Of($"<bdi>{text}</bdi>");
}
