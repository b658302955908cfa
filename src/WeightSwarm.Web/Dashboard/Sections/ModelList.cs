using WeightSwarm.Control.Replies;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders a list of models with copy counts and warnings. A shared warning appears only once.</summary>
internal static class ModelList
{
    private const int RevisionLength = 8;

    public static Html Render(IReadOnlyList<ModelRow> rows, DashboardActionControls controls, DateTimeOffset now)
    {
        var shared = rows.SelectMany(row => row.GetWarnings()).CountBy(warning => warning)
            .Where(warning => warning.Value > 1).ToList();
        var ofAll = shared.Where(warning => warning.Value == rows.Count).Select(warning => warning.Key).ToList();
        var numbered = shared.Select(warning => warning.Key).Except(ofAll).ToList();
        Html RenderWarning(string warning) => ofAll.Contains(warning) ? Html.None
            : numbered.IndexOf(warning) is >= 0 and var index
                ? Html.Of($"""<a class="why" href="#warning-{index + 1}">Warning {index + 1}</a> """)
            : Html.Of($"""<p class="why">{ShellCommandMarkup.Inline(warning)}.</p>""");
        return Html.Of($"""
            {(shared.Count == 0 ? Html.None : Html.Of($"""
                <div class="warnings">{Html.Each(ofAll, RenderForAll)}
                {Html.Each(numbered.Index(), warning => Html.Of($"""
                    <p id="warning-{warning.Index + 1}"><b>Warning {warning.Index + 1}:</b>
                    {ShellCommandMarkup.Inline(warning.Item)}.</p>
                    """))}</div>
                """))}
            <ul class="rows">{Html.Each(rows, row => Html.Of($"""
                <li class="model {row.Health?.Risk ?? ""}{(row.IsAccepted ? " accepted" : "")}"
                  data-key="{row.Model.InfoHashV2}">
                {(!controls.IsOwner || !IsCatalogued(row.Model) ? Html.None : Html.Of($"""
                    <input type="checkbox" class="pick" form="selection" name="model" value="{row.Model.InfoHashV2}"
                        data-bytes="{row.Model.Bytes}" aria-label="Select {row.Model.GetLabel()}" autocomplete="off">
                    """))}
                <div class="name">{RenderName(row.Model)}
                <p class="small">{Describe(row, now)}</p>
                {Html.Each(row.GetWarnings(), RenderWarning)}</div>
                {RenderCopies(row, controls)}
                </li>
                """))}</ul>
            """);
    }

    /// <summary>Renders the buttons for the selected models. They return to the path <paramref name="back"/>.</summary>
    public static Html RenderActions(string back, DashboardActionControls controls) =>
        !controls.IsOwner ? Html.None : Html.Of($"""
            <form id="selection" class="toolbar" method="post" action="/do/pin">
            {DashboardActionControls.Hidden("back", back)}{DashboardActionControls.SelectAll}
            <button>Pin</button><button formaction="/do/unpin">Unpin</button>
            <button formaction="/do/review-removal">Remove…</button></form>
            """);

    /// <summary>Renders the button that leads to the page on which a model's removal is confirmed.</summary>
    public static Html RenderRemoveButton(ModelInfo model, DashboardActionControls controls) => controls.Form(
        "review-removal", "Remove…", $"weightswarm unshare {model.InfoHashV2[..12]}",
        DashboardActionControls.Hidden("model", model.InfoHashV2));

    public static bool IsCatalogued(ModelInfo model) =>
        model.State.Length == 0 || model.GetState() == ModelState.Active;

    private static Html RenderForAll(string warning) => warning.StartsWith(ModelRow.Subject, StringComparison.Ordinal)
        ? Html.Of($"<p><b>Each model below</b> {ShellCommandMarkup.Inline(warning[ModelRow.Subject.Length..])}.</p>")
        : Html.Of($"<p><b>For each model below:</b> {ShellCommandMarkup.Inline(warning)}.</p>");

    private static Html RenderName(ModelInfo model)
    {
        var slash = model.Name.IndexOf('/', StringComparison.Ordinal) + 1;
        var name = Html.Of($"<bdi><span>{model.Name[..slash]}</span>{model.GetLabel()[slash..]}</bdi>");
        return IsCatalogued(model) ? Html.Of($"""<a href="/models/{model.InfoHashV2}">{name}</a>""") : name;
    }

    private static string Describe(ModelRow row, DateTimeOffset now)
    {
        var (model, slices) = (row.Model, row.Read?.Slices ?? row.Model.SlicesHeld);
        var unavailable = LocalHoldingFormatter.DescribeUnavailable(model);
        string[] facts =
        [
            ByteSize.Format(model.Bytes), model.Licence,
            model.Revision[..Math.Min(model.Revision.Length, RevisionLength)], model.Pinned ? "pinned" : "",
            unavailable ?? (slices == 0 ? "" : $"{ModelShareFormatter.Format(slices, model.Slices)} here"),
            row.Read is null || unavailable is not null ? ""
                : $"verified {DashboardTimeFormatter.FormatAge(row.Read.ReadMs, now)}",
            row.Health?.NextCopy is { Running: true } copy
                ? $"next copy: {CopyProgressFormatter.Format(copy, now)}" : "",
        ];
        return string.Join(" · ", facts.Where(fact => fact.Length > 0));
    }

    private static Html RenderCopies(ModelRow row, DashboardActionControls controls) =>
        row.Health is { } model ? Html.Of($"""
            {ModelReplicaCountDiagram.Render(model, row.Read)}
            <p class="copies">{ModelStatusText.FormatCopies(model)}<span>{
                ModelStatusText.DescribeStateBriefly(model)}</span></p>
            """)
        : IsCatalogued(row.Model) ? Html.Of($"""<p class="copies small">Copies not tracked by this node</p>""")
        : controls.IsOwner ? RenderRemoveButton(row.Model, controls) : Html.None;
}
