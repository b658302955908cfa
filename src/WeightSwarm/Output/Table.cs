namespace WeightSwarm.Cli.Output;

/// <summary>Columns of text under upper-case headings, without borders: easy to read, and to cut with awk.</summary>
internal sealed class Table
{
    private readonly List<Cell[]> _rows = [];

    /// <param name="headings">
    /// One per column, each behind its marks: '&gt;' aligns the column to the right, as numbers are, and '?' lets it
    /// go where the terminal is narrow, the last such column first. The first column names the row.
    /// </param>
    public Table(params string[] headings) => Columns = [.. headings.Select(Column.Parse)];

    /// <summary>From the left.</summary>
    public IReadOnlyList<Column> Columns { get; }

    /// <summary>From the top; one cell per column.</summary>
    public IReadOnlyList<Cell[]> Rows => _rows;

    /// <param name="cells">One per column.</param>
    public void Add(params Cell[] cells)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(cells.Length, Columns.Count);
        _rows.Add([.. cells.Select(cell => cell with { Text = Words.Printable(cell.Text) })]);
    }
}
