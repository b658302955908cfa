using Spectre.Console;
using Spectre.Console.Rendering;

namespace WeightSwarm.Cli.Output;

/// <summary>Shows a progress bar with rate and remaining time on stderr, if stderr is a terminal.</summary>
internal static class ProgressDisplay
{
    public delegate void ProgressCallback(string phase, ulong done, ulong total);

    /// <summary>Runs the work and shows its progress. The bar is cleared when the work ends.</summary>
    public static Task<T> ShowAsync<T>(Terminal terminal, Func<ProgressCallback, Task<T>> work)
    {
        if (!terminal.ErrorIsTerminal) return work((_, _, _) => { });
        var colour = !terminal.NoColour;
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = terminal.Environment("TERM") == "dumb" ? AnsiSupport.No : AnsiSupport.Yes,
            ColorSystem = colour ? ColorSystemSupport.Standard : ColorSystemSupport.NoColors,
            Interactive = InteractionSupport.Yes,
            Out = new AnsiConsoleOutput(terminal.Error),
        });
        console.Profile.Width = terminal.Columns;
        return console.Progress().AutoClear(true).Columns(SelectColumns(terminal.Columns))
            .StartAsync(context => work(CreateReporter(context.AddTask("starting", maxValue: 1))));
    }

    /// <summary>Selects columns that fit on one line; a wrapped bar would not be fully cleared.</summary>
    private static ProgressColumn[] SelectColumns(int width)
    {
        var (description, bar, percentage) = (
            new TaskDescriptionColumn { Alignment = Justify.Left }, new ProgressBarColumn(), new PercentageColumn());
        return width >= 110
            ? [description, bar, percentage, new BytesColumn(), new RateColumn(), new RemainingTimeColumn()]
            : width >= 80 ? [description, percentage, new BytesColumn(), new RateColumn(), new RemainingTimeColumn()]
            : [description, percentage];
    }

    private static ProgressCallback CreateReporter(ProgressTask task) => (phase, done, total) =>
    {
        task.Description = Markup.Escape(DisplayFormatter.ToPrintable(phase));
        task.MaxValue = Math.Max(1, total);
        task.Value = done;
    };

    private sealed class BytesColumn : ProgressColumn
    {
        public override IRenderable Render(RenderOptions options, ProgressTask task, TimeSpan deltaTime) =>
            new Text($"{ByteSize.FormatCompact((ulong)task.Value)} of {ByteSize.FormatCompact((ulong)task.MaxValue)}");
    }

    private sealed class RateColumn : ProgressColumn
    {
        public override IRenderable Render(RenderOptions options, ProgressTask task, TimeSpan deltaTime) =>
            new Text(
                task.Speed is { } speed && double.IsFinite(speed) ? $"{ByteSize.FormatCompact((ulong)speed)}/s" : "-");
    }
}
