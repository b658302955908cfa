using Spectre.Console;
using WeightSwarm.Control.Replies;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints diagnostics and their remedies, starting with a one-line summary.</summary>
internal static class DiagnosticReport
{
    private const string Note = "note";

    /// <summary>Counts the problems that need the owner's attention. Those sharing a remedy count once.</summary>
    public static int CountActionable(IEnumerable<TroubleInfo> diagnostics) =>
        DiagnosticGrouper.Group(diagnostics).Count;

    /// <summary>Returns the summary line. For a single problem, it includes the problem and the next step.</summary>
    public static string Summarise(IEnumerable<TroubleInfo> diagnostics) => DiagnosticGrouper.Group(diagnostics) switch
    {
        [] => "No problems.",
        [[{ Brief.Length: > 0 } only, ..]] => $"1 problem needs attention: {only.Brief}. Next: {GetNextStep(only)}",
        [_] => "1 problem needs attention.",
        var groups => FormattableString.Invariant($"{groups.Count} problems need attention."),
    };

    /// <summary>Writes the summary line, coloured by the highest severity.</summary>
    public static void WriteSummary(TextOutput text, IReadOnlyCollection<TroubleInfo> diagnostics)
    {
        var style = new Style(
            diagnostics.Any(t => t.Gravity == "danger") ? Color.Red
                : CountActionable(diagnostics) > 0 ? Color.Yellow : Color.Green);
        text.Line(Summarise(diagnostics), style);
    }

    /// <summary>
    /// Adds the sudo, program path and <c>--state</c> that this user needs to the commands that a diagnostic suggests.
    /// JSON output needs this call; <see cref="TextOutput"/> adds them automatically.
    /// </summary>
    public static TroubleInfo CompleteCommands(CliSession session, TroubleInfo diagnostic)
    {
        if (session.Terminal.Commands is not { } commands) return diagnostic;
        var adjusted = diagnostic.Clone();
        adjusted.Remedy = commands.Complete(diagnostic.Remedy);
        adjusted.Command = commands.Complete(diagnostic.Command);
        return adjusted;
    }

    /// <summary>
    /// Writes the problems that need attention and their remedies, numbered if there are several, or else the next
    /// step. Unless <paramref name="now"/> is null, also writes each problem's identifier and when it was seen.
    /// </summary>
    public static void WriteActionable(
        TextOutput text, IReadOnlyCollection<TroubleInfo> diagnostics, DateTimeOffset? now)
    {
        var groups = DiagnosticGrouper.Group(diagnostics);
        for (var i = 0; i < groups.Count; i++)
            Write(text, groups.Count == 1 ? "" : FormattableString.Invariant($"{i + 1}. "), groups[i], now);
        if (DiagnosticGrouper.FindNextStep(diagnostics) is { } step)
            text.Hanging("Next step: ", $"{step.Text}. {step.Remedy}.");
    }

    /// <summary>Writes the informational diagnostics, which need no action.</summary>
    public static void WriteNotes(TextOutput text, IReadOnlyCollection<TroubleInfo> diagnostics, DateTimeOffset now)
    {
        var nextStep = DiagnosticGrouper.FindNextStep(diagnostics);
        var notes = diagnostics.Where(t => t.Gravity == Note && t != nextStep).ToList();
        if (notes.Count == 0) return;
        text.Line();
        text.Line("Notes:");
        foreach (var diagnostic in notes) Write(text, "-  ", [diagnostic], now);
    }

    private static void Write(TextOutput text, string start, IReadOnlyList<TroubleInfo> group, DateTimeOffset? now)
    {
        text.Line();
        var indent = new string(' ', start.Length);
        // A single problem is already named in the summary line.
        if (start.Length > 0 && group[0].Brief.Length > 0)
        {
            text.Hanging(start, Capitalise(group[0].Brief));
            start = indent;
        }
        text.Hanging(start, string.Join(' ', DiagnosticGrouper.Describe(group)));
        if (group[0].Remedy.Length > 0) text.Hanging(indent, $"{group[0].Remedy}.");
        if (now is null) return;
        foreach (var diagnostic in group)
        {
            var seen = diagnostic.SinceMs > 0 ? $", seen {DisplayFormatter.FormatAge(diagnostic.SinceMs, now.Value)}"
                : "";
            text.Line($"{indent}({diagnostic.Name}{seen})");
        }
    }

    private static string Capitalise(string brief) => char.ToUpperInvariant(brief[0]) + brief[1..];

    /// <summary>Returns the command that fixes the problem, or else the first sentence of the remedy.</summary>
    private static string GetNextStep(TroubleInfo diagnostic) =>
        diagnostic.Command.Length > 0 ? $"`{diagnostic.Command}`" : $"{GetFirstRemedy(diagnostic)}.";

    /// <summary>Returns the first sentence of a diagnostic's remedy, without its full stop.</summary>
    public static string GetFirstRemedy(TroubleInfo diagnostic) => diagnostic.Remedy.Split(". ")[0];
}
