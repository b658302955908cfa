using WeightSwarm.Node.Api.Dashboard.Markup;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Draws a network's nodes as a honeycomb. Decorative: the adjacent text has the same information.</summary>
internal static class NetworkNodesDiagram
{
    private const int MaxCells = 56, PerRow = 14;

    public static Html Render(int online, int offline)
    {
        var cells = Enumerable.Repeat("here", 1).Concat(Enumerable.Repeat("checked", online))
            .Concat(Enumerable.Repeat("missing", offline)).Take(MaxCells).ToList();
        var rows = (cells.Count + PerRow - 1) / PerRow;
        var drawn = Html.Each(cells.Index(), cell => RenderCell(cell.Item, cell.Index % PerRow, cell.Index / PerRow));
        return Html.Of($"""
            <svg class="comb nodes" aria-hidden="true" width="100%" height="{rows * 16 + 5}">{drawn}</svg>
            """);
    }

    private static Html RenderCell(string kind, int column, int row) => Html.Of($"""
        <path class="{kind}" transform="translate({column * 18 + row % 2 * 9 + 1} {row * 16 + 1})"
            d="M7.8 0l7.8 4.5v9L7.8 18 0 13.5v-9z"/>
        """);
}
