using WeightSwarm.Control.Replies;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Draws a model's copies as an SVG diagram with one hexagon per copy.</summary>
internal static class ModelReplicaCountDiagram
{
    private const int MaxCells = 15;
    // A cell is 20 wide and 23 high. The next is offset by half its width and three quarters of its height.
    private const int Width = 20, Height = 23, Step = 11, Drop = 18;

    /// <summary>Counts the copies as the <c>health</c> command does, using the least replicated slice.</summary>
    public static Html Render(ModelHealth model, ModelReadInfo? read)
    {
        // A copy on a missing disk still counts for a while, but must not look healthy.
        var offline = Math.Max(0, (int)model.Counted - (int)model.Online);
        var present = (int)model.Counted - Math.Min(offline, UnreachableNodeFormatter.ListWithMissingDisk(model).Count);
        var here = read is not null && read.Slices == model.Slices && present > 0 ? 1 : 0;
        var others = present - here;
        var audited = Math.Clamp((int)model.Verified - here, 0, others);
        (string Kind, int Count, string Label)[] groups =
        [
            ("here", here, "here"),
            ("checked", audited, "elsewhere, checked"),
            ("unchecked", others - audited, "elsewhere, not checked yet"),
            ("coming", (int)model.Fetching, "downloading"),
            ("missing", Math.Max(0, (int)model.TargetCopies - present - (int)model.Fetching), "missing"),
        ];
        var label = string.Join("; ", groups.Where(g => g.Count > 0).Select(g => $"{g.Count} {g.Label}"));
        var cells = groups.SelectMany(g => Enumerable.Repeat(g.Kind, g.Count)).Take(MaxCells).ToList();
        var width = (Math.Max(cells.Count, 1) - 1) * Step + Width + 2;
        var height = cells.Count > 1 ? Height + Drop + 2 : Height + 2;
        // Drawn a quarter larger than in the legend.
        var (scaledWidth, scaledHeight) = (width * 5 / 4, height * 5 / 4);
        var drawn = Html.Each(
            cells.Index(), cell => RenderCell(cell.Item, cell.Index * Step + 1, cell.Index % 2 * Drop + 1));
        return Html.Of($"""
            <svg class="comb" role="img" aria-label="Copies: {label}" width="{scaledWidth}" height="{scaledHeight}"
                viewBox="0 0 {width} {height}">{drawn}</svg>
            """);
    }

    public static Html RenderLegend() => Html.Of($"""
        <ul class="legend" aria-hidden="true">
        <li>{RenderIcon("here")} here</li><li>{RenderIcon("checked")} elsewhere, checked</li>
        <li>{RenderIcon("unchecked")} not checked yet</li><li>{RenderIcon("coming")} downloading</li>
        <li>{RenderIcon("missing")} missing</li>
        </ul>
        """);

    private static Html RenderIcon(string kind) =>
        Html.Of($"<svg class=\"comb\" width=\"{Width + 2}\" height=\"{Height + 2}\">{RenderCell(kind, 1, 1)}</svg>");

    private static Html RenderCell(string kind, int x, int y) => Html.Of($"""
        <g class="{kind}" transform="translate({x} {y})">
        <path d="M10 .5l9 5.2v10.6l-9 5.2l-9-5.2V5.7z"/>{RenderMark(kind)}</g>
        """);

    private static Html RenderMark(string kind) => kind switch
    {
        "here" => Html.Of($"<path class=\"mark\" d=\"M5.5 11.5L10 7.5l4.5 4M7 10.5V15h6v-4.5\"/>"),
        "checked" => Html.Of($"<path class=\"mark\" d=\"M6.5 11.2l2.5 2.6 4.6-5.2\"/>"),
        _ => Html.None,
    };
}
