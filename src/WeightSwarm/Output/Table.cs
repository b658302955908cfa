using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Cli.Output;

/// <summary>A borderless text table with upper-case headings, easy to read and to parse with awk.</summary>
/// <param name="headings">One per column. A '&gt;' prefix right-aligns the column; a '?' prefix lets it be dropped on
/// a narrow terminal, last column first; a '+' prefix marks a detail, which a terminal shows only with <c>--wide</c>.
/// The first column identifies the row.</param>
internal sealed class Table(params string[] headings)
{
    private readonly string[] _headings = headings;
    private readonly List<TableCell[]> _rows = [];

    public IReadOnlyList<TableColumn> Columns { get; } = [.. headings.Select(TableColumn.Parse)];

    public IReadOnlyList<TableCell[]> Rows => _rows;

    /// <summary>Returns the table with one more column, or unchanged if all of its cells would be empty.</summary>
    public Table WithColumn(string heading, IReadOnlyList<string> cells)
    {
        if (cells.All(cell => cell.Length == 0)) return this;
        var wider = new Table([.. _headings, heading]);
        foreach (var (row, cell) in _rows.Zip(cells)) wider.Add([.. row, DisplayFormatter.OrDash(cell)]);
        return wider;
    }

    /// <summary>Returns the table with the commands in its cells completed.</summary>
    public Table WithCommands(SuggestedCommandRewriter commands)
    {
        var completed = new Table(_headings);
        completed._rows.AddRange(
            _rows.Select(row => Array.ConvertAll(row, cell => cell with { Text = commands.Complete(cell.Text) })));
        return completed;
    }

    public Table WithoutDetails()
    {
        var kept = Enumerable.Range(0, Columns.Count).Where(i => !Columns[i].IsDetail).ToList();
        var brief = new Table([.. kept.Select(i => _headings[i])]);
        foreach (var row in _rows) brief.Add([.. kept.Select(i => row[i])]);
        return brief;
    }

    public void Add(params ReadOnlySpan<TableCell> cells)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(cells.Length, Columns.Count);
        var row = cells.ToArray();
        foreach (ref var cell in row.AsSpan()) cell = cell with { Text = PlainText.ToPrintable(cell.Text) };
        _rows.Add(row);
    }
}

/// <summary>
/// A table column with an upper-case heading. A right-aligned column is never wrapped, and an optional one is omitted
/// if the terminal is too narrow.
/// </summary>
internal sealed record TableColumn(string Heading, bool IsRightAligned, bool IsOptional, bool IsDetail)
{
    public static TableColumn Parse(string text)
    {
        var heading = text.TrimStart('>', '?', '+');
        var marks = text[..^heading.Length];
        return new TableColumn(heading, marks.Contains('>'), marks.Contains('?'), marks.Contains('+'));
    }

    /// <summary>The heading in sentence case, such as "Proposed by".</summary>
    public string Label => Heading[..1] + Heading[1..].ToLowerInvariant();
}
