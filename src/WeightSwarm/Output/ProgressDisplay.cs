using Spectre.Console;
using Spectre.Console.Rendering;
using WeightSwarm.Core.Common.Names;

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
            // The enrichers would override these settings under variables such as GITHUB_ACTIONS.
            Enrichment = { UseDefaultEnrichers = false },
        });
        console.Profile.Width = terminal.Columns;
        return console.Progress().AutoClear(true).Columns(SelectColumns(terminal.Columns))
            .StartAsync(context => work(CreateReporter(context.AddTask("starting", maxValue: 1))));
    }

    private static ProgressColumn[] SelectColumns(int width) => width >= 110
        ? [new PhaseColumn(), new ProgressBarColumn { Width = 20 }, new StatisticsColumn(isBrief: false)]
        : [new PhaseColumn(), new StatisticsColumn(isBrief: width < 80)];

    private static ProgressCallback CreateReporter(ProgressTask task) => (phase, done, total) =>
    {
        // On a dumb terminal, the library prints the description itself, as markup.
        task.Description = Markup.Escape(PlainText.ToPrintable(phase));
        task.MaxValue = Math.Max(1, total);
        task.Value = done;
    };

    /// <summary>
    /// The progress bar's column for the current phase. Unlike the others it wraps and is never truncated, because it
    /// may explain why a download is waiting.
    /// </summary>
    private sealed class PhaseColumn : ProgressColumn
    {
        public override IRenderable Render(RenderOptions options, ProgressTask task, TimeSpan deltaTime) =>
            new Markup(task.Description);
    }

    /// <summary>The percentage, bytes, rate and remaining time; empty while the total is unknown.</summary>
    private sealed class StatisticsColumn(bool isBrief) : ProgressColumn
    {
        protected override bool NoWrap => true;

        public override IRenderable Render(RenderOptions options, ProgressTask task, TimeSpan deltaTime) =>
            new Text(task.MaxValue <= 1 ? " " : string.Join(' ', ListStatistics(task)));

        private IEnumerable<string> ListStatistics(ProgressTask task)
        {
            yield return $"{(int)task.Percentage}%";
            if (isBrief) yield break;
            yield return
                $"{ByteSize.FormatCompact((ulong)task.Value)} of {ByteSize.FormatCompact((ulong)task.MaxValue)}";
            if (task.Speed is not { } speed || !double.IsFinite(speed) || speed < 1) yield break;
            yield return $"{ByteSize.FormatCompact((ulong)speed)}/s";
            var seconds = (long)((task.MaxValue - task.Value) / speed);
            yield return $"{seconds / 3600:00}:{seconds / 60 % 60:00}:{seconds % 60:00}";
        }
    }
}
