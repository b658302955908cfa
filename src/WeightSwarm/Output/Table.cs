namespace WeightSwarm.Cli.Output;

/// <summary>A borderless text table with upper-case headings, easy to read and to parse with awk.</summary>
internal sealed class Table
{
    private readonly List<TableCell[]> _rows = [];

    /// <param name="headings">One per column. A '&gt;' prefix right-aligns the column; a '?' prefix lets it be dropped
    /// on a narrow terminal, last column first. The first column identifies the row.</param>
    public Table(params string[] headings) => Columns = [.. headings.Select(TableColumn.Parse)];

    public IReadOnlyList<TableColumn> Columns { get; }

    public IReadOnlyList<TableCell[]> Rows => _rows;

    public void Add(params TableCell[] cells)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(cells.Length, Columns.Count);
        _rows.Add([.. cells.Select(cell => cell with { Text = DisplayFormatter.ToPrintable(cell.Text) })]);
    }
}
