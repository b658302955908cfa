using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Models;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>history</c>: lists what has happened to models and members.</summary>
internal static class HistoryCommand
{
    private const uint MaxPerKind = 10;

    private static CommandGuide Guide => new(
        "docs/monitoring.md",
        [
            new("weightswarm history --since 7d", "See what happened in the past week"),
            new("weightswarm history Qwen/Qwen3-8B", "See what happened to one model"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        model.Arity = ArgumentArity.ZeroOrOne;
        var (since, until) = (CreateTimeOption("--since", "from"), CreateTimeOption("--until", "before"));
        var kind = Syntax.Value<string>(
            "--kind", "KIND", $"Only events of this kind: {string.Join(", ", HistoryFormatter.Kinds)}");
        kind.CompletionSources.Add([.. HistoryFormatter.Kinds]);
        var command = new GuidedCommand("history", "List what has happened to models and nodes", Guide)
        {
            model, since, until, kind,
        };
        return commandLine.Bind(command, (parsed, session) =>
        {
            var request = new HistoryRequest
            {
                Model = parsed.GetValue(model) ?? "",
                Kind = parsed.GetValue(kind) ?? "",
                SinceMs = CommonOptions.ParseTime(parsed.GetValue(since), session.Terminal.Clock),
                UntilMs = CommonOptions.ParseTime(parsed.GetValue(until), session.Terminal.Clock),
            };
            if (request.Kind.Length == 0 && session is { Json: false, IsWide: false, Terminal.OutIsTerminal: true })
                request.MaxPerKind = MaxPerKind;
            return session.PrintReplyAsync(daemon => daemon.Client.HistoryAsync(request, daemon.Unary()), WriteText);
        });
    }

    private static Option<string> CreateTimeOption(string name, string relation) => Syntax.Value<string>(
        name, "TIME", $"Only events {relation} this time: an age such as 36h or 7d, or a date such as 2027-01-31");

    private static void WriteText(TextOutput text, HistoryReply reply)
    {
        var table = new Table("WHEN", "EVENT", "SUBJECT", "DETAILS");
        foreach (var item in reply.Events)
            table.Add(
                text.IsTerminal ? FriendlyTime.FormatDate(item.AtMs, text.Clock)
                    : DisplayFormatter.FormatIsoTime(item.AtMs),
                item.Kind, HistoryFormatter.FormatSubject(item), HistoryFormatter.FormatDetails(item));
        if (reply.Events.Count == 0) text.Line("No events.");
        else text.Table(table);
        if (reply.Events.Count > 0 && text.IsTerminal)
            text.Line($"Times are in this machine's time zone ({text.Clock.LocalTimeZone.Id}).");
        if (reply.Omitted > 0) text.Line($"(the latest of each kind; --wide shows {reply.Omitted} more)");
    }
}
