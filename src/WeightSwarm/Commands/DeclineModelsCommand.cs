using Google.Protobuf.Collections;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>decline</c>, <c>declined</c> and <c>accept N</c>: add, list and remove the numbered rules that stop this node
/// from storing matching models.
/// </summary>
internal static class DeclineModelsCommand
{
    private static CommandGuide Guide => new(
        "docs/disk-space.md",
        [
            new("weightswarm decline --larger-than 200GB", "Store no model that is larger than 200 GB"),
            new("weightswarm decline --licence 'CC-BY-NC-*'", "Store no model with one of these licences"),
            new("weightswarm declined", "List the rules with their numbers"),
            new("weightswarm accept 2", "Remove rule 2"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var licence = Syntax.Value<string>(
            "--licence", "PATTERN", "Match by licence: an SPDX identifier, or a pattern such as CC-BY-NC-*");
        var larger = Syntax.Size("--larger-than", "Match models larger than SIZE, such as 200GB");
        var name = Syntax.Value<string>("--name", "GLOB", "Match by name: ORG/MODEL, or a pattern such as 'acme/*'");
        var hazard = Syntax.Value<string>(
            "--hazard", "LABEL",
            "Match models that may run code when loaded: contains-pickle, dangerous-pickle, contains-code");
        hazard.CompletionSources.Add(
            "contains-pickle", "dangerous-pickle", "contains-code", "unknown", "safe-formats-only");
        var infoHash = Syntax.Value<string>(
            "--info-hash", "HASH", "Match the model with this ID, or with this hash in its v1 magnet link");
        var fileHash = Syntax.Value<string>(
            "--file-hash", "SHA256", "Match every model that has this file, by any name");
        var reason = Syntax.Value<string>("--reason", "TEXT", "Reason for the rule (visible to other nodes)");
        var command = new GuidedCommand(
            "decline",
            "Add a rule for models that this node must not store; a model must match every condition given",
            Guide)
        {
            licence, larger, name, hazard, infoHash, fileHash, reason,
        };
        command.Validators.Add(result =>
        {
            Option[] conditions = [licence, larger, name, hazard, infoHash, fileHash];
            if (conditions.All(option => result.GetResult(option) is null))
                result.AddError("specify --licence, --larger-than, --name or --hazard, or --info-hash or --file-hash");
        });
        return commandLine.BindCall(command, (daemon, parsed) => daemon.Client.DeclineAsync(new()
        {
            Licence = parsed.GetValue(licence) ?? "",
            LargerThan = parsed.GetValue(larger),
            Name = parsed.GetValue(name) ?? "",
            Hazard = parsed.GetValue(hazard) ?? "",
            InfoHash = parsed.GetValue(infoHash) ?? "",
            FileHash = parsed.GetValue(fileHash) ?? "",
            Reason = parsed.GetValue(reason) ?? "",
        }, daemon.Unary()), WriteNewRule);
    }

    public static Command CreateDeclined(CommandLine commandLine)
    {
        var command = new Command("declined", "List this node's decline rules; each describes models that it must " +
            "not store, and 'weightswarm accept N' removes one");
        return commandLine.BindCall(
            command, (daemon, _) => daemon.Client.DeclinedAsync(new(), daemon.Unary()), WriteList);
    }

    public static Command CreateAccept(CommandLine commandLine)
    {
        var number = new Argument<uint>("N")
        {
            Description = "Number of the rule to remove, as listed by 'weightswarm declined'",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (uint.TryParse(text, out var value) && value > 0) return value;
                result.AddError($"'{text}' is not a rule number: 'weightswarm declined' lists the rules");
                return 0;
            },
        };
        var command = new Command("accept", "Remove a decline rule (for proposals, see 'proposals accept')") { number };
        return commandLine.BindCall(
            command,
            (daemon, parsed) => daemon.Client.AcceptAsync(new() { Number = parsed.GetValue(number) }, daemon.Unary()),
            WriteRemovedRule);
    }

    private static void WriteRemovedRule(TextOutput text, DeclinedReply reply)
    {
        text.Line($"Removed rule {reply.Number}; {Plural.Format(reply.Rules.Count, "rule")} left.");
        if (reply.Rules.Count > 0) WriteList(text, reply);
    }

    /// <summary>Prints a new rule, the models that it matches, and how to remove any that are already stored.</summary>
    private static void WriteNewRule(TextOutput text, DeclinedReply reply)
    {
        if (reply.Rules.FirstOrDefault(rule => rule.Number == reply.Number) is not { } added) return;
        text.Line($"Rule {added.Number}: this node declines models that match: {added.Words}{FormatReason(added)}.");
        text.Line(added.Models.Count == 0
            ? "It matches no catalogued models."
            : $"It matches {Plural.Format(added.Models.Count, "catalogued model")}: {FormatModels(added.Models)}");
        if (added.Held.Count == 0) return;
        text.Line();
        text.Line("This node already stores matching models. It keeps and shares them, and the network still counts " +
            "them:");
        foreach (var held in added.Held)
            text.Line(
                $"  {ModelLabels.Format(held.Model, held.Selection, DisplayFormatter.Abbreviate(held.Revision))}: "
                + $"{Plural.Format(held.Slices, "part")}, "
                + ByteSize.FormatCompact(held.Bytes) + (held.InPlace ? ", your own files" : ""));
        var first = added.Held[0].Id is [_, ..] id ? id
            : ShellQuoting.Quote($"{added.Held[0].Model}@{added.Held[0].Revision}");
        text.Line($"To stop sharing one: weightswarm unshare {first}");
        if (added.Held.Any(held => held.InPlace))
            text.Line("The network then loses a copy in your own files at once, even if it is the last.");
    }

    private static void WriteList(TextOutput text, DeclinedReply reply)
    {
        if (reply.Rules.Count == 0)
        {
            text.Line("No decline rules.");
            return;
        }
        var table = new Table(">RULE", "DECLINES", ">?MODELS", ">?HELD", "REASON");
        foreach (var rule in reply.Rules)
            table.Add(
                TableCell.FromNumber(rule.Number), rule.Words, TableCell.FromNumber((ulong)rule.Models.Count),
                TableCell.FromNumber((ulong)rule.Held.Count), DisplayFormatter.OrDash(rule.Reason));
        text.Table(table);
    }

    private static string FormatReason(DeclineInfo rule) => rule.Reason.Length == 0 ? "" : $" ({rule.Reason})";

    private static string FormatModels(RepeatedField<string> models) =>
        string.Join(", ", models.Take(5)) + (models.Count > 5 ? $" and {models.Count - 5} more" : "");
}
