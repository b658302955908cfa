using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>decline</c>, <c>declined</c> and <c>accept N</c>: add, list and remove the numbered rules that stop this node
/// from storing matching models.
/// </summary>
internal static class DeclineModelsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var licence = CreateTextOption(
            "--licence", "PATTERN", "Match by licence: an SPDX identifier, or a pattern such as CC-BY-NC-*");
        var larger = new Option<ulong>("--larger-than")
        {
            Description = "Match models larger than SIZE, such as 200GB",
            HelpName = "SIZE",
            CustomParser = CommonOptions.ParseSize,
        };
        var name = CreateTextOption("--name", "GLOB", "Match by name: ORG/MODEL, or a pattern such as 'acme/*'");
        var hazard = CreateTextOption(
            "--hazard", "LABEL",
            "Match models that may run code when loaded: contains-pickle, dangerous-pickle, contains-code");
        hazard.CompletionSources.Add(
            "contains-pickle", "dangerous-pickle", "contains-code", "unknown", "safe-formats-only");
        var reason = CreateTextOption("--reason", "TEXT", "Reason for the rule (visible to other nodes)");
        var command = new Command(
            "decline", "Add a rule for models that this node must not store; a model must match every condition given")
        {
            licence, larger, name, hazard, reason,
        };
        command.Validators.Add(result =>
        {
            if (new Option[] { licence, larger, name, hazard }.All(option => result.GetResult(option) is null))
                result.AddError("specify --licence, --larger-than, --name or --hazard");
        });
        return commandLine.Bind(command, parsed => new DeclineRequest
        {
            Licence = parsed.GetValue(licence) ?? "",
            LargerThan = parsed.GetValue(larger),
            Name = parsed.GetValue(name) ?? "",
            Hazard = parsed.GetValue(hazard) ?? "",
            Reason = parsed.GetValue(reason) ?? "",
        }, DeclineAsync);
    }

    public static Command CreateDeclined(CommandLine commandLine)
    {
        var command = new Command("declined", "List this node's decline rules; each describes models that it must " +
            "not store, and 'weightswarm accept N' removes one");
        return commandLine.Bind(command, ListAsync);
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
        return commandLine.Bind(command, parsed => parsed.GetValue(number), AcceptAsync);
    }

    private static async Task<ExitCode> DeclineAsync(DeclineRequest request, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.DeclineAsync(request, daemon.Unary());
        DeclinedModelsReport.Print("decline", session, reply, text => DeclinedModelsReport.WriteNewRule(text, reply));
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> ListAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.DeclinedAsync(new DeclinedRequest(), daemon.Unary());
        DeclinedModelsReport.Print("declined", session, reply, text => DeclinedModelsReport.WriteList(text, reply));
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> AcceptAsync(uint number, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.AcceptAsync(new AcceptRequest { Number = number }, daemon.Unary());
        DeclinedModelsReport.Print("accept", session, reply, text =>
        {
            text.Line($"Removed rule {reply.Number}; {Plural.Format(reply.Rules.Count, "rule")} left.");
            if (reply.Rules.Count > 0) DeclinedModelsReport.WriteList(text, reply);
        });
        return ExitCode.Ok;
    }

    private static Option<string> CreateTextOption(string name, string help, string description) =>
        new(name) { Description = description, HelpName = help };
}
