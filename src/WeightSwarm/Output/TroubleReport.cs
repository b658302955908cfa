using System.Text.Json;
using Spectre.Console;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>What is wrong, and what mends it, with the answer first.</summary>
internal static class TroubleReport
{
    private const string Note = "note";

    /// <summary>How many things the owner has to do: what one step mends is one thing.</summary>
    public static int NeedOwner(IEnumerable<TroubleInfo> troubles) => OwnersNeeds.Of(troubles).Count;

    /// <summary>"All well.", or how many things need the owner; of a single one also what it is, and what to
    /// do.</summary>
    public static string Answer(IEnumerable<TroubleInfo> troubles) => OwnersNeeds.Of(troubles) switch
    {
        [] => "All well.",
        [[{ Brief.Length: > 0 } only, ..]] => $"1 thing needs you: {only.Brief}. Next: {Next(only)}",
        [_] => "1 thing needs you.",
        var needs => FormattableString.Invariant($"{needs.Count} things need you."),
    };

    /// <summary>The answer as the first line, in a colour that can be told from afar.</summary>
    public static void WriteAnswer(TextOutput text, IReadOnlyCollection<TroubleInfo> troubles)
    {
        var style = new Style(
            troubles.Any(t => t.Gravity == "danger") ? Color.Red
                : NeedOwner(troubles) > 0 ? Color.Yellow : Color.Green);
        text.Line(Answer(troubles), style);
    }

    /// <summary>The same with commands that mean the daemon that this one meant: one that <c>--state</c> named has to
    /// be named again.</summary>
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

    /// <summary>Each thing that needs the owner, with what mends it; numbered where there are several.</summary>
    /// <param name="text">Where it goes.</param>
    /// <param name="troubles">All of them.</param>
    /// <param name="now">To say since when; null: it is not said, nor the name that the manual lists it by.</param>
    public static void WriteNeeds(TextOutput text, IEnumerable<TroubleInfo> troubles, DateTimeOffset? now)
    {
        var needs = OwnersNeeds.Of(troubles);
        for (var i = 0; i < needs.Count; i++)
            Write(text, needs.Count == 1 ? "" : FormattableString.Invariant($"{i + 1}. "), needs[i], now);
    }

    /// <summary>What is good to know, and asks nothing of the owner.</summary>
    public static void WriteNotes(TextOutput text, IEnumerable<TroubleInfo> troubles, DateTimeOffset now)
    {
        var notes = troubles.Where(t => t.Gravity == Note).ToList();
        if (notes.Count == 0) return;
        text.Line();
        text.Line("Good to know:");
        foreach (var trouble in notes) Write(text, "-  ", [trouble], now);
    }

    private static void Write(TextOutput text, string start, IReadOnlyList<TroubleInfo> need, DateTimeOffset? now)
    {
        text.Line();
        var indent = new string(' ', start.Length);
        // A single thing has its name in the answer.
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

    /// <summary>The command that mends it; where none does, the first sentence on what does.</summary>
    private static string Next(TroubleInfo trouble) =>
        trouble.Command.Length > 0 ? $"`{trouble.Command}`" : $"{trouble.Remedy.Split(". ")[0]}.";
}
