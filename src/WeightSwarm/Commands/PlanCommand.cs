using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Health;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>plan</c>: shows what this node plans to do with each model slice, and why.</summary>
internal static class PlanCommand
{
    private static readonly int[] _rowLimits = [25, 20, 15, 10, 7, 5, 3, 2, 1];

    public static Command Create(CommandLine commandLine)
    {
        var whatIf = Syntax.Value<string>(
            "--what-if", "QUESTION",
            "Simulate a scenario and show how many copies each model would have and how much data would be " +
            $"copied: {WhatIfArgumentValidator.Forms}");
        whatIf.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && !WhatIfArgumentValidator.IsValid(result.Tokens[0].Value))
                result.AddError(
                    $"'{result.Tokens[0].Value}' is not a supported scenario: use {WhatIfArgumentValidator.Forms}");
        });
        var seed = new Option<ulong>("--seed")
        {
            Description = "Random seed for --what-if \"lose X%\" (default: 1)",
            HelpName = "N",
            DefaultValueFactory = _ => 1,
        };
        var command = new Command("plan", "Show what this node will do next, and why") { whatIf, seed };
        return commandLine.Bind(command, (parsed, session) => parsed.GetValue(whatIf) is { Length: > 0 } scenario
            ? SimulateAsync(new WhatIfRequest { Question = scenario, Seed = parsed.GetValue(seed) }, session)
            : session.PrintReplyAsync(daemon => daemon.Client.PlanAsync(new(), daemon.Unary()), WriteText));
    }

    private static Task<ExitCode> SimulateAsync(WhatIfRequest request, CliSession session) =>
        session.PrintReplyAsync(daemon => daemon.Client.WhatIfAsync(request, daemon.Unary()), WhatIfPlanPrinter.Write);

    private static void WriteText(TextOutput text, PlanReply reply)
    {
        if (reply.Lines.Count == 0)
        {
            text.Line("Nothing to do: this node stores no copies, and no model it could store needs another copy.");
            return;
        }
        var names = new ModelNameFormatter(reply.Lines.Select(line => (line.Model, line.Selection, line.Revision)));
        text.WriteFitting(
        [
            output => WriteTable(output, reply.Lines.Select(line => (line, FormatParts(line))), names),
            .. _rowLimits.Select(limit => (Action<TextOutput>)(output => WriteSummary(output, reply, names, limit))),
        ]);
    }

    /// <summary>Writes one row for each model and action, with the reason of its most urgent, earliest line.</summary>
    private static void WriteSummary(TextOutput text, PlanReply reply, ModelNameFormatter names, int limit)
    {
        var groups = reply.Lines.GroupBy(line => (line.Model, line.Revision, line.Action))
            .OrderBy(group => group.First().GetAction() == ReplicationPlanAction.Keep).ToList();
        WriteTable(text, groups.Take(limit).Select(Merge), names);
        text.Line((groups.Count > limit ? $"And {Plural.Format(groups.Count - limit, "more row")}. " : "") +
            "A row gives the reason for its first part; --wide lists all.");

        static (PlanLine Line, string Parts) Merge(IEnumerable<PlanLine> lines)
        {
            var first = lines.OrderBy(one => one.Urgency, StringComparer.Ordinal).ThenBy(one => one.DueInMs).First();
            return (
                new PlanLine(first) { Bytes = lines.Aggregate(0UL, (sum, line) => sum + line.Bytes) },
                Plural.Format(lines.Sum(line => line.LastSlice - line.FirstSlice + 1L), "part"));
        }
    }

    private static void WriteTable(
        TextOutput text, IEnumerable<(PlanLine Line, string Parts)> rows, ModelNameFormatter names)
    {
        // Scripts may depend on the words of the piped table.
        var table = new Table(
            "MODEL", "?PARTS", "?>SIZE", text.IsTerminal ? "?URGENCY" : "?HURRY", "WHAT", "WHEN", "WHY");
        foreach (var (line, parts) in rows)
        {
            table.Add(
                names.Format(line.Model, line.Selection, line.Revision), parts, ByteSize.FormatCompact(line.Bytes),
                FormatUrgency(line.Urgency, text.IsTerminal),
                text.IsTerminal && line.GetAction() == ReplicationPlanAction.Take ? "copy" : line.Action,
                FormatDue(line), line.Reason);
        }
        text.Table(table);
    }

    private static string FormatParts(PlanLine line) => line.FirstSlice == line.LastSlice
        ? FormattableString.Invariant($"{line.FirstSlice}")
        : FormattableString.Invariant($"{line.FirstSlice}-{line.LastSlice}");

    private static string FormatUrgency(string urgency, bool isTerminal) => urgency switch
    {
        "U0" => isTerminal ? "highest" : "at once",
        "U1" => isTerminal ? "high" : "great",
        "U2" => isTerminal ? "medium" : "some",
        "U3" => isTerminal ? "low" : "little",
        _ => "-",
    };

    private static string FormatDue(PlanLine line) => line.DueInMs switch
    {
        < 0 => "-",
        0 => "now",
        _ => $"in {DurationFormatter.Format(TimeSpan.FromMilliseconds(line.DueInMs))}",
    };
}
