using WeightSwarm.Node.Api.Dashboard.Markup;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>
/// Draws this node's models as a honeycomb, from the centre outwards. Decorative: the list below it has the same
/// information.
/// </summary>
internal static class StoredModelsDiagram
{
    // With two rings it looks like a honeycomb even when nearly empty.
    private const int MinRings = 2, MaxRings = 5;
    private const double ColumnWidth = 26, RowHeight = 22.5;

    // The six directions around a ring, in axial coordinates.
    private static readonly (int Column, int Row)[] _directions = [(0, -1), (-1, 0), (-1, 1), (0, 1), (1, 0), (1, -1)];

    /// <param name="risks">Each model's risk level, most severe first.</param>
    public static Html Render(IReadOnlyList<string> risks)
    {
        var rings = MinRings;
        while (rings < MaxRings && CountCells(rings) < risks.Count) rings++;
        var size = (int)((2 * rings + 1) * ColumnWidth) + 2;
        var cells = Html.Each(
            GetCellCentres(rings).Index(),
            cell => RenderCell(cell.Index < risks.Count ? risks[cell.Index] : "empty", cell.Item.X, cell.Item.Y));
        return Html.Of($"""
            <svg class="hive" viewBox="{-size / 2} {-size / 2} {size} {size}" aria-hidden="true">{cells}</svg>
            """);
    }

    private static Html RenderCell(string kind, double x, double y) => Html.Of($"""
        <path class="{kind}" transform="translate({x} {y})" d="M0-13l11.3 6.5v13L0 13l-11.3-6.5v-13z"/>
        """);

    private static int CountCells(int rings) => 1 + 3 * rings * (rings + 1);

    /// <summary>Returns the cell centres, ring by ring.</summary>
    private static IEnumerable<(double X, double Y)> GetCellCentres(int rings)
    {
        yield return (0, 0);
        for (var ring = 1; ring <= rings; ring++)
        {
            var (column, row) = (ring, 0);
            foreach (var direction in _directions)
                for (var step = 0; step < ring; step++)
                {
                    (column, row) = (column + direction.Column, row + direction.Row);
                    yield return ((column + row / 2.0) * ColumnWidth, row * RowHeight);
                }
        }
    }
}
