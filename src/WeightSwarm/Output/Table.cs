namespace WeightSwarm.Cli.Output;

/// <summary>A borderless text table with upper-case headings, easy to read and to parse with awk.</summary>
internal sealed class Table
{
    private readonly List<Cell[]> _rows = [];

    /// <param name="headings">One per column. A '&gt;' prefix right-aligns the column; a '?' prefix lets it be dropped
    /// on a narrow terminal, last column first. The first column identifies the row.</param>
    public Table(params string[] headings) => Columns = [.. headings.Select(Column.Parse)];

    public IReadOnlyList<Column> Columns { get; }

    public IReadOnlyList<Cell[]> Rows => _rows;

    public void Add(params Cell[] cells)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(cells.Length, Columns.Count);
        _rows.Add([.. cells.Select(cell => cell with { Text = DisplayText.ToPrintable(cell.Text) })]);
    }
}
