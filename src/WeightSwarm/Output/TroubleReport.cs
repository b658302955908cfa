using System.Text.Json;
using Spectre.Console;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints diagnostics and their remedies, starting with a one-line summary.</summary>
internal static class TroubleReport
{
    private const string Note = "note";

    /// <summary>Counts the problems that need the owner's attention. Those with the same remedy count as one.</summary>
    public static int NeedOwner(IEnumerable<TroubleInfo> troubles) => OwnersNeeds.Of(troubles).Count;

    /// <summary>Returns the summary line. For a single problem, it includes the problem and the next step.</summary>
    public static string Answer(IEnumerable<TroubleInfo> troubles) => OwnersNeeds.Of(troubles) switch
    {
        [] => "No problems.",
        [[{ Brief.Length: > 0 } only, ..]] => $"1 problem needs attention: {only.Brief}. Next: {Next(only)}",
        [_] => "1 problem needs attention.",
        var needs => FormattableString.Invariant($"{needs.Count} problems need attention."),
    };

    /// <summary>Writes the summary line, coloured by the highest severity.</summary>
    public static void WriteAnswer(TextOutput text, IReadOnlyCollection<TroubleInfo> troubles)
    {
        var style = new Style(
            troubles.Any(t => t.Gravity == "danger") ? Color.Red
                : NeedOwner(troubles) > 0 ? Color.Yellow : Color.Green);
        text.Line(Answer(troubles), style);
    }

    /// <summary>
    /// Adds <c>--state</c> to the suggested commands if the user passed it, so they reach the same daemon.
    /// </summary>
    public static TroubleInfo For(Session session, TroubleInfo trouble)
    {
        const string program = "weightswarm ";
        if (session.StateOption is not { Length: > 0 } state) return trouble;
        var named = $"{program}--state {ShellText.Word(Path.GetFullPath(state))} ";
        var meant = trouble.Clone();
        meant.Remedy = trouble.Remedy.Replace($"`{program}", $"`{named}", StringComparison.Ordinal)
            .Replace($"{named}--state", $"{program}--state", StringComparison.Ordinal);
        if (trouble.Command.StartsWith(program, StringComparison.Ordinal)
            && !trouble.Command.StartsWith(program + "--state", StringComparison.Ordinal))
            meant.Command = named + trouble.Command[program.Length..];
        return meant;
    }

    public static void WriteFields(Utf8JsonWriter writer, IEnumerable<TroubleInfo> troubles) =>
        writer.WriteObjects("troubles", troubles, (item, trouble) =>
        {
            item.WriteString("name", trouble.Name);
            item.WriteString("gravity", trouble.Gravity);
            item.WriteOptional("about", trouble.About);
            item.WriteString("text", trouble.Text);
            item.WriteOptional("remedy", trouble.Remedy);
            item.WriteOptional("command", trouble.Command);
            item.WriteTime("since", trouble.SinceMs);
            item.WriteOptional("brief", trouble.Brief);
        });

    /// <summary>Writes each problem that needs attention with its remedy, numbered if there are several.</summary>
    /// <param name="text">The output.</param>
    /// <param name="troubles">All diagnostics.</param>
    /// <param name="now">The current time; null omits each diagnostic's name and age.</param>
    public static void WriteNeeds(TextOutput text, IEnumerable<TroubleInfo> troubles, DateTimeOffset? now)
    {
        var needs = OwnersNeeds.Of(troubles);
        for (var i = 0; i < needs.Count; i++)
            Write(text, needs.Count == 1 ? "" : FormattableString.Invariant($"{i + 1}. "), needs[i], now);
    }

    /// <summary>Writes the informational diagnostics, which need no action.</summary>
    public static void WriteNotes(TextOutput text, IEnumerable<TroubleInfo> troubles, DateTimeOffset now)
    {
        var notes = troubles.Where(t => t.Gravity == Note).ToList();
        if (notes.Count == 0) return;
        text.Line();
        text.Line("Notes:");
        foreach (var trouble in notes) Write(text, "-  ", [trouble], now);
    }

    private static void Write(TextOutput text, string start, IReadOnlyList<TroubleInfo> need, DateTimeOffset? now)
    {
        text.Line();
        var indent = new string(' ', start.Length);
        // A single problem is already named in the summary line.
        if (start.Length > 0 && need[0].Brief.Length > 0)
        {
            text.Hanging(start, Named(need[0].Brief));
            start = indent;
        }
        text.Hanging(start, string.Join(' ', need.Select(trouble => $"{trouble.Text}.")));
        if (need[0].Remedy.Length > 0) text.Hanging(indent, $"{need[0].Remedy}.");
        if (now is null) return;
        foreach (var trouble in need)
        {
            var seen = trouble.SinceMs > 0 ? $", seen {Words.Ago(trouble.SinceMs, now.Value)}" : "";
            text.Line($"{indent}({trouble.Name}{seen})");
        }
    }

    private static string Named(string brief) => char.ToUpperInvariant(brief[0]) + brief[1..];

    /// <summary>Returns the command that fixes the problem, or else the first sentence of the remedy.</summary>
    private static string Next(TroubleInfo trouble) =>
        trouble.Command.Length > 0 ? $"`{trouble.Command}`" : $"{trouble.Remedy.Split(". ")[0]}.";
}
