using Spectre.Console;

namespace WeightSwarm.Cli.Output;

/// <summary>Text for people: lines and tables that fit the terminal, coloured only where that was asked for.</summary>
internal sealed class TextOutput
{
    private const string Indent = "  ";

    // Even where there is hardly any room, a word is not parted into single letters.
    private const int MinText = 10;

    private readonly List<string> _leftOut = [];
    private readonly TextWriter _destination;
    private readonly int _width;

    // Only what has a colour goes through it: to set it up takes longer than to print a page of text.
    private readonly Lazy<IAnsiConsole>? _coloured;

    /// <param name="destination">Where it goes.</param>
    /// <param name="colour">Whether to colour it.</param>
    /// <param name="width">Columns of the terminal; the greatest number: there is none, and nothing is folded.</param>
    public TextOutput(TextWriter destination, bool colour, int width = int.MaxValue)
    {
        _destination = destination;
        _width = width;
        if (colour) _coloured = new Lazy<IAnsiConsole>(() => Coloured(destination));
    }

    /// <summary>Tables show all their columns, however wide that is.</summary>
    public bool IsWide { get; init; }

    /// <summary>A sentence, perhaps behind spaces; where it is folded, the further lines are set in.</summary>
    public void Line(string text = "", Style? style = null)
    {
        var content = text.TrimStart(' ');
        var start = text[..^content.Length];
        if (Folding.WidthOf(text) <= _width) Write([new Cell(text, style)]);
        else Fold(start, content, start + Indent, style);
    }

    /// <summary>A line to be copied, such as an invite: as it is, however long.</summary>
    public void Whole(string text) => Write([new Cell(text)]);

    /// <summary>A label and its value, aligned with others of their kind.</summary>
    public void Fact(string label, string value)
    {
        var start = $"{label + ":",-12} ";
        // An id or a path that does not fit beside its label stands below it, whole.
        if (value.Split(' ').All(word => Folding.WidthOf(word) <= _width - start.Length))
        {
            Hanging(start, value);
            return;
        }
        Whole($"{label}:");
        Fold(Indent, value, Indent);
    }

    /// <summary>What the daemon notes, with warnings marked as such.</summary>
    public void Notes(IEnumerable<string> notes)
    {
        const string Warning = "warning: ";
        foreach (var note in notes)
            if (note.StartsWith(Warning, StringComparison.Ordinal)) Fact("Warning", note[Warning.Length..]);
            else Fact("Note", note);
    }

    /// <summary>A sentence, folded where it is long.</summary>
    public void Sentence(string text) => Line(text);

    /// <summary>Something short, and behind it a text whose further lines begin below its first.</summary>
    public void Hanging(string start, string text) => Fold(start, text, new string(' ', Folding.WidthOf(start)));

    /// <summary>A line of cells as they are.</summary>
    public void Write(IEnumerable<Cell> cells)
    {
        foreach (var cell in cells)
        {
            var text = Words.Printable(cell.Text);
            if (_coloured is not null && cell.Style is not null && text.Length > 0)
                _coloured.Value.Write(text, cell.Style);
            else _destination.Write(text);
        }
        _destination.WriteLine();
    }

    public void Table(Table table)
    {
        var layout = new TableLayout(table, IsWide ? int.MaxValue : _width);
        foreach (var line in layout.Lines()) Write(line);
        _leftOut.AddRange(layout.LeftOut.Except(_leftOut));
    }

    /// <summary>Says which columns of its tables the terminal had no room for.</summary>
    public void End()
    {
        if (_leftOut.Count > 0) Line($"(--wide shows {string.Join(", ", _leftOut)} as well)");
    }

    private void Fold(string start, string text, string indent, Style? style = null)
    {
        foreach (var line in Folding.Lines(text, Math.Max(MinText, _width - indent.Length)))
        {
            Write([start, new Cell(line, style)]);
            start = indent;
        }
    }

    private static IAnsiConsole Coloured(TextWriter destination)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.Yes,
            ColorSystem = ColorSystemSupport.Standard,
            Interactive = InteractionSupport.No,
            Out = new AnsiConsoleOutput(destination),
        });
        // The console folds nothing by itself: what is to be folded comes here in lines.
        console.Profile.Width = short.MaxValue;
        return console;
    }
}
