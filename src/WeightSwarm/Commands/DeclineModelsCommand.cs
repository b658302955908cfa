using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>decline</c>: adds a rule that stops this node from storing matching models.</summary>
internal static class DeclineModelsCommand
{
    /// <param name="Licence">Licence pattern; empty for any.</param>
    /// <param name="LargerThan">Size in bytes; 0 for any.</param>
    /// <param name="Name">Name pattern; empty for any.</param>
    /// <param name="Hazard">Hazard label; empty for any.</param>
    /// <param name="Reason">Free text shown to other nodes.</param>
    private sealed record Options(string Licence, ulong LargerThan, string Name, string Hazard, string Reason);

    public static Command Create(CommandLine commandLine)
    {
        var licence = CreateTextOption(
            "--licence", "PATTERN", "Match by licence: an SPDX identifier, or a pattern such as CC-BY-NC-*");
        var larger = CommonOptions.WithSizeParser(new Option<ulong>("--larger-than")
        {
            Description = "Match models larger than SIZE, such as 200GB",
            HelpName = "SIZE",
        });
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
        commandLine.Bind(command, parsed => new Options(
            parsed.GetValue(licence) ?? "", parsed.GetValue(larger), parsed.GetValue(name) ?? "",
            parsed.GetValue(hazard) ?? "", parsed.GetValue(reason) ?? ""), RunAsync);
        return command;
    }

    private static async Task<ExitCode> RunAsync(Options options, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.DeclineAsync(
            new DeclineRequest
            {
                Licence = options.Licence,
                LargerThan = options.LargerThan,
                Name = options.Name,
                Hazard = options.Hazard,
                Reason = options.Reason,
            },
            daemon.Unary());
        DeclineRulesReport.Print(
            "decline", session, reply, text => DeclineRulesReport.WriteNewRule(text, reply));
        return ExitCode.Ok;
    }

    private static Option<string> CreateTextOption(string name, string help, string description) =>
        new(name) { Description = description, HelpName = help };
}
