using Spectre.Console;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Cli.Output;

/// <summary>
/// Writes human-readable lines and tables that fit the terminal, with optional colour. <c>width</c> is the number of
/// characters per line; <see cref="int.MaxValue"/> disables wrapping.
/// </summary>
internal sealed class TextOutput(TextWriter destination, TimeProvider clock, bool colour, int width = int.MaxValue)
{
    private const string Indent = "  ";

    // Minimum wrap width, so that words are not split into single letters.
    private const int MinWrapWidth = 10;
    private const int MaxBufferedChars = 16_000, ScreenLines = 30;

    private readonly List<string> _hiddenColumns = [];

    // Used only for coloured text: creating the console takes longer than printing a page.
    private IAnsiConsole Coloured => field ??= CreateColourConsole(destination);

    /// <summary>The clock for ages and local times in the output.</summary>
    public TimeProvider Clock => clock;

    public DateTimeOffset Now => clock.GetUtcNow();

    /// <summary>Whether tables show all columns regardless of the terminal width.</summary>
    public bool IsWide { get; init; }

    /// <summary>
    /// Rewrites commands suggested in the output so that this user can run them, for example by adding sudo or
    /// <c>--state</c>. Not applied to unwrapped lines.
    /// </summary>
    public SuggestedCommandRewriter? Commands { get; init; }

    /// <summary>
    /// Whether the output goes to a terminal. If not, tables must keep all their columns, because a script may be
    /// parsing them.
    /// </summary>
    public bool IsTerminal => width != int.MaxValue;

    /// <summary>
    /// Whether to show details that need more than the everyday terms, such as parts and audits: everywhere except on
    /// a terminal without <c>--wide</c>.
    /// </summary>
    public bool ShowsDetails => !IsTerminal || IsWide;

    /// <summary>Formats a node for a column. In a pipe, the column holds only the id, which scripts read.</summary>
    public string FormatNode(string name, string id) => NodeName.Format(IsTerminal ? name : "", id);

    /// <summary>Formats how much of a model a node holds: "all", and otherwise "3 of 8 parts" or "37%".</summary>
    public string FormatShare(uint held, uint slices) =>
        ShowsDetails && held != slices ? $"{held} of {slices} parts" : ModelShareFormatter.Format(held, slices);

    /// <summary>Returns how many items of a list to show: all, except on a terminal without <c>--wide</c>.</summary>
    public int GetShownCount(int count, int max) => ShowsDetails ? count : Math.Min(count, max);

    /// <summary>
    /// Writes the first of a report's forms, longest first, that fits a screen, or else the last. A pipe and
    /// <c>--wide</c> always get the first.
    /// </summary>
    public void WriteFitting(IReadOnlyList<Action<TextOutput>> forms) =>
        (ShowsDetails ? forms[0] : forms.FirstOrDefault(FitsScreen) ?? forms[^1])(this);

    private bool FitsScreen(Action<TextOutput> write)
    {
        using var trial = new StringWriter();
        write(new TextOutput(trial, clock, colour: false, width) { Commands = Commands });
        return trial.ToString().AsSpan().Count('\n') <= ScreenLines;
    }

    /// <summary>Writes a line, keeping its leading spaces and indenting any wrapped lines further.</summary>
    public void Line(string text = "", Style? style = null)
    {
        text = Commands?.Complete(text) ?? text;
        var content = text.TrimStart(' ');
        var start = text[..^content.Length];
        if (TextWrapper.GetWidth(text) <= width) Write([new TableCell(text, style)]);
        else WriteWrapped(start, content, start + Indent, style);
    }

    /// <summary>Writes a line without wrapping, for text that will be copied, such as an invite.</summary>
    public void Unwrapped(string text) => Write([new TableCell(text)]);

    /// <summary>Writes a label and its value, aligned with other such lines.</summary>
    public void Field(string label, string value)
    {
        var start = $"{label + ":",-12} ";
        value = Commands?.Complete(value) ?? value;
        // An id or path that does not fit beside its label goes on the next line.
        if (TextWrapper.GetMinWidth(value) <= width - start.Length)
        {
            Hanging(start, value);
            return;
        }
        Unwrapped($"{label}:");
        WriteWrapped(Indent, value, Indent);
    }

    /// <summary>Writes the daemon's notes, labelling warnings as such.</summary>
    public void Notes(IEnumerable<string> notes)
    {
        const string Warning = "warning: ";
        foreach (var note in notes)
            if (note.StartsWith(Warning, StringComparison.Ordinal)) Field("Warning", note[Warning.Length..]);
            else Field("Note", note);
    }

    /// <summary>Writes a prefix followed by text with a hanging indent.</summary>
    public void Hanging(string start, string text) =>
        WriteWrapped(start, Commands?.Complete(text) ?? text, new string(' ', TextWrapper.GetWidth(start)));

    /// <summary>Writes a line of cells without wrapping.</summary>
    public void Write(IEnumerable<TableCell> cells)
    {
        var plain = new StringBuilder();
        AppendLine(plain, cells);
        destination.Write(plain.ToString());
    }

    // Every write to the destination is a system call, so only coloured text is written at once.
    private void AppendLine(StringBuilder plain, IEnumerable<TableCell> cells)
    {
        foreach (var cell in cells)
        {
            var text = PlainText.ToPrintable(cell.Text);
            if (!colour || cell.Style is null || text.Length == 0)
            {
                plain.Append(text);
                continue;
            }
            destination.Write(plain.ToString());
            plain.Clear();
            Coloured.Write(text, cell.Style);
        }
        plain.Append(destination.NewLine);
    }

    public void Table(Table table)
    {
        if (Commands is not null) table = table.WithCommands(Commands);
        var layout = new TableLayout(ShowsDetails ? table : table.WithoutDetails(), IsWide ? int.MaxValue : width);
        var plain = new StringBuilder();
        foreach (var line in layout.GetLines())
        {
            AppendLine(plain, line);
            if (plain.Length < MaxBufferedChars) continue;
            destination.Write(plain.ToString());
            plain.Clear();
        }
        destination.Write(plain.ToString());
        _hiddenColumns.AddRange(layout.HiddenHeadings.Except(_hiddenColumns));
    }

    /// <summary>Lists the table columns that were dropped to fit the terminal.</summary>
    public void WriteHiddenColumns()
    {
        if (_hiddenColumns.Count > 0) Line($"(--wide also shows {string.Join(", ", _hiddenColumns)})");
    }

    private void WriteWrapped(string start, string text, string indent, Style? style = null)
    {
        foreach (var line in TextWrapper.Wrap(text, Math.Max(MinWrapWidth, width - indent.Length)))
        {
            Write([start, new TableCell(line, style)]);
            start = indent;
        }
    }

    private static IAnsiConsole CreateColourConsole(TextWriter writer)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.Yes,
            ColorSystem = ColorSystemSupport.Standard,
            Interactive = InteractionSupport.No,
            Out = new AnsiConsoleOutput(writer),
            Enrichment = { UseDefaultEnrichers = false },
        });
        // Disable the console's own wrapping; text arrives already wrapped.
        console.Profile.Width = short.MaxValue;
        return console;
    }
}
