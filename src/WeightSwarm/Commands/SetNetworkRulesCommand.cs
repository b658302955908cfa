using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>network set</c>: changes the network rules, or one model's target number of copies.</summary>
internal static class SetNetworkRulesCommand
{
    private sealed record Options(
        string? Model, string? Copies, string? Domains, string? MakeRoom, string? Rescue, string? Approval);

    public static Command Create(CommandLine commandLine)
    {
        var copies = Syntax.Value<string>(
            "--copies", "N",
            "Number of copies to keep, 1 to 64; with --model, 'default' reverts to the network's number");
        copies.CompletionSources.Add("default");
        var domains = new Option<string>("--domains")
        {
            Description = "How to count copies: with 'subnet', copies that share a subnet, operator or site count as " +
                "one; with 'node', every node's copy counts",
        }.AcceptOnlyFromAmong("subnet", "node");
        var makeRoom = Syntax.Choice(
            "--make-room", ["on", "off"],
            "Let nodes with full disks delete copies of well-replicated models to make room for models " +
            "with fewer copies. Each model keeps at least 3 copies and at least half its target, except " +
            "with --rescue");
        var rescue = Syntax.Choice(
            "--rescue", ["on", "off"],
            "Let --make-room leave a model with 2 copies, to make a second copy of a model that has 1");
        var approval = Syntax.Choice(
            "--approval", ["on", "off"], "Count copies only on nodes that the founder or a curator has approved");
        var model = Syntax.Value<string>(
            "--model", "MODEL",
            "Change the number of copies of this model only; the founder or whoever added it may do this");
        var command = new Command(
            "set", "Change the network rules or a model's number of copies (requires the founder's key)")
        {
            copies, domains, makeRoom, rescue, approval, model,
        };
        return commandLine.Bind(
            command,
            parsed => new Options(
                parsed.GetValue(model), parsed.GetValue(copies), parsed.GetValue(domains), parsed.GetValue(makeRoom),
                parsed.GetValue(rescue), parsed.GetValue(approval)),
            (options, session) =>
                options.Model is null ? SetRulesAsync(options, session) : SetModelAsync(options, session));
    }

    private static async Task<ExitCode> SetRulesAsync(Options options, CliSession session)
    {
        if (options is { Copies: null, Domains: null, MakeRoom: null, Rescue: null, Approval: null })
            throw CommandException.Usage(
                "specify what to change: --copies N, --domains subnet|node, --make-room on|off, " +
                "--rescue on|off, --approval on|off, or --model MODEL --copies N");
        var request = new SetNetworkRequest
        {
            Copies = options.Copies is null ? 0 : ParseCopies(options.Copies),
            Domains = options.Domains ?? "",
        };
        if (options.MakeRoom is not null) request.MakeRoom = options.MakeRoom == "on";
        if (options.Rescue is not null) request.Rescue = options.Rescue == "on";
        if (options.Approval is not null) request.Approval = options.Approval == "on";
        var reply = await session.CallAsync(daemon => daemon.Client.SetNetworkAsync(request, daemon.Unary()));
        return NetworkCommand.Print(session, reply);
    }

    private static async Task<ExitCode> SetModelAsync(Options options, CliSession session)
    {
        var option = options.Domains is not null ? "--domains" : options.MakeRoom is not null ? "--make-room"
            : options.Rescue is not null ? "--rescue" : options.Approval is not null ? "--approval" : null;
        if (option is not null)
            throw CommandException.Usage($"{option} applies to the whole network: leave out --model");
        if (options.Copies is null) throw CommandException.Usage("--model requires --copies N or --copies default");
        var request = new SetModelCopiesRequest
        {
            Model = options.Model,
            Copies = options.Copies == "default" ? 0 : ParseCopies(options.Copies),
        };
        var reply = await session.CallAsync(daemon => daemon.Client.SetModelCopiesAsync(request, daemon.Unary()));
        return session.Print(reply, text =>
        {
            text.Field(
                "Model", ModelLabels.Format(reply.Name, reply.Selection, DisplayFormatter.Abbreviate(reply.Revision)));
            text.Field("Copies", $"{reply.TargetCopies} is the target"
                + (reply.FollowsNetwork ? " (the network's default)" : ""));
            text.Notes(reply.Notes);
        });
    }

    private static uint ParseCopies(string text) => uint.TryParse(text, out var copies) && copies is >= 1 and <= 64
        ? copies : throw CommandException.Usage(
            $"--copies takes a number from 1 to 64, or 'default' with --model, not '{text}'");
}
