namespace WeightSwarm.Cli.Output;

/// <summary>
/// Fits a table to the terminal width. Drops optional columns first, then wraps text (never truncating it), and as a
/// last resort prints each row as a block.
/// </summary>
internal sealed class TableLayout
{
    private const string Gap = "   ", Indent = "  ";

    // Minimum widths of a text column: before optional columns are dropped, and before rows become blocks.
    private const int PreferredMinWidth = 24, MinWidth = 16;

    private readonly int _width;
    private readonly int[] _shown;
    private readonly int[] _naturalWidths;
    private readonly int[]? _widths;
    private readonly Table _table;

    /// <summary>
    /// Fits a table into <paramref name="width"/> characters; <see cref="int.MaxValue"/> is unlimited.
    /// </summary>
    public TableLayout(Table table, int width)
    {
        (_table, _width) = (table, width);
        _naturalWidths = [.. Enumerable.Range(0, table.Columns.Count).Select(i => GetMaxWidth(i, int.MaxValue))];
        _shown = [.. Enumerable.Range(0, table.Columns.Count)];
        while (FitWidths(PreferredMinWidth) is null
            && Array.FindLastIndex(_shown, i => table.Columns[i].IsOptional) is >= 0 and var at)
            _shown = [.. _shown[..at], .. _shown[(at + 1)..]];
        _widths = FitWidths(MinWidth);
        if (_widths is null || _widths[0] >= _naturalWidths[0]) return;
        // A longer name goes on its own line above its row, so the column need not be that wide.
        _naturalWidths[0] = GetMaxWidth(0, _widths[0]);
        _widths = FitWidths(MinWidth);
    }

    public IEnumerable<string> HiddenHeadings =>
        _table.Columns.Where((_, i) => !_shown.Contains(i)).Select(column => column.Heading);

    /// <summary>Returns the lines, headings first. The last column is not padded.</summary>
    public IEnumerable<IReadOnlyList<TableCell>> GetLines() => _widths is null
        ? _table.Rows.SelectMany(BuildBlock)
        : _table.Rows.SelectMany(row => _width == int.MaxValue ? [BuildLine(row, _widths)] : WrapRow(row, _widths))
            .Prepend(BuildLine([.. _shown.Select(i => _table.Columns[i].Heading)], _widths));

    /// <summary>Returns the width of a column's widest cell, ignoring cells wider than the limit.</summary>
    private int GetMaxWidth(int column, int limit) => _table.Rows.Select(row => TextWrapper.GetWidth(row[column].Text))
        .Where(width => width <= limit).Append(_table.Columns[column].Heading.Length).Max();

    /// <summary>Returns the largest column widths that fit, or null if they would be below the minimum.</summary>
    private int[]? FitWidths(int minWidth) =>
        FitWidths(minWidth, keepNameWidth: true) ?? FitWidths(minWidth, keepNameWidth: false);

    private int[]? FitWidths(int minWidth, bool keepNameWidth)
    {
        for (var limit = Math.Min(_width, _naturalWidths.Max()); ; limit--)
        {
            int[] widths = [.. _shown.Select(i => keepNameWidth && i == 0 ? _naturalWidths[0] : ClampWidth(i, limit))];
            if (widths.Sum() + (widths.Length - 1) * Gap.Length <= _width) return widths;
            if (limit <= minWidth) return null;
        }
    }

    private int ClampWidth(int column, int limit) => _table.Columns[column].IsRightAligned
        ? _naturalWidths[column]
        : Math.Min(_naturalWidths[column], Math.Max(limit, _table.Columns[column].Heading.Length));

    /// <summary>
    /// Wraps a row into lines so that each cell fits its column. A cell with a command or link that is wider than its
    /// column goes below the row, except for a leading label such as "failed:".
    /// </summary>
    private IEnumerable<IReadOnlyList<TableCell>> WrapRow(TableCell[] row, int[] widths)
    {
        TableCell[] cells = [.. _shown.Select(i => row[i])];
        if (TextWrapper.GetWidth(cells[0].Text) > widths[0])
        {
            foreach (var part in TextWrapper.Wrap(cells[0].Text, _width)) yield return [cells[0] with { Text = part }];
            cells[0] = "";
        }
        var texts = cells.Select((cell, i) => TextWrapper.Wrap(cell.Text, widths[i])).ToArray();
        List<TableCell> below = [];
        for (var i = 0; i < texts.Length; i++)
        {
            if (texts[i].Max(TextWrapper.GetWidth) <= widths[i]) continue;
            var text = cells[i].Text;
            var label = text[..(text.IndexOf(": ", StringComparison.Ordinal) + 1)];
            if (TextWrapper.GetWidth(label) > widths[i]) label = "";
            texts[i] = [label];
            below.Add(cells[i] with { Text = text[label.Length..].TrimStart() });
        }
        for (var line = 0; line < texts.Max(text => text.Count); line++)
        {
            var at = line;
            yield return BuildLine(
                [.. cells.Select((cell, i) => cell with { Text = texts[i].ElementAtOrDefault(at) ?? "" })], widths);
        }
        foreach (var cell in below)
            foreach (var part in TextWrapper.Wrap(cell.Text, _width - Indent.Length))
                yield return [Indent, cell with { Text = part }];
    }

    private List<TableCell> BuildLine(TableCell[] cells, int[] widths)
    {
        List<TableCell> line = new(2 * cells.Length);
        var spaces = 0;
        for (var i = 0; i < cells.Length; i++)
        {
            var padding = Math.Max(0, widths[i] - TextWrapper.GetWidth(cells[i].Text));
            var before = _table.Columns[_shown[i]].IsRightAligned ? padding : 0;
            line.Add(new string(' ', spaces + before));
            line.Add(cells[i]);
            spaces = padding - before + Gap.Length;
        }
        return line;
    }

    /// <summary>Formats a row too wide for the terminal as its name followed by labelled values.</summary>
    private IEnumerable<IReadOnlyList<TableCell>> BuildBlock(TableCell[] row)
    {
        var (column, first) = (_table.Columns[_shown[0]], row[_shown[0]]);
        var name = column.IsRightAligned ? $"{column.Label} {first.Text}" : first.Text;
        var lines = TextWrapper.Wrap(name, _width).Select(part => new List<TableCell> { first with { Text = part } })
            .ToList();
        var names = lines.Count;
        foreach (var i in _shown[1..].Where(i => row[i].Text is not ("" or "-")))
        {
            TableCell[] value = [$"{_table.Columns[i].Label}: ", row[i]];
            if (lines.Count > names && GetWidth(lines[^1]) + Gap.Length + GetWidth(value) <= _width)
                lines[^1].AddRange([Gap, .. value]);
            else if (Indent.Length + GetWidth(value) <= _width)
                lines.Add([Indent, .. value]);
            else
                lines.AddRange(TextWrapper.Wrap(value[0].Text + value[1].Text, _width - 2 * Indent.Length)
                    .Select((part, at) => new List<TableCell> { at == 0 ? Indent : Indent + Indent, part }));
        }
        return lines;
    }

    private static int GetWidth(IEnumerable<TableCell> cells) => cells.Sum(cell => TextWrapper.GetWidth(cell.Text));
}
