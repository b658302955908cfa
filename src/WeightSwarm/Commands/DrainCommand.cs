using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>drain</c>: starts, shows or cancels moving the data stored for the network to other nodes.</summary>
internal static class DrainCommand
{
    private static CommandGuide Guide => new(
        "docs/disk-space.md",
        [
            new("weightswarm drain", "Hand your copies over before you retire this machine"),
            new("weightswarm drain show", "See how much is left"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var deadline = CommonOptions.Deadline();
        var yes = Syntax.Flag("--yes", "Start without asking for confirmation", alias: "-y");
        var command = new GuidedCommand("drain", "Hand all copies in the donated folders over to other nodes", Guide)
        {
            deadline, yes,
            CreateSubcommand(
                commandLine, "show", "Show how much data has yet to be handed over", DrainAction.Show),
            CreateSubcommand(
                commandLine, "cancel", "Stop the handover, and keep everything that is not yet " +
                    "permanently deleted",
                DrainAction.Cancel),
        };
        return commandLine.Bind(command, (parsed, session) => StartAsync(
            new DrainRequest { Action = DrainAction.Start, DeadlineS = parsed.GetValue(deadline) },
            shouldConfirm: !parsed.GetValue(yes) && parsed.GetResult(deadline) is null or { Implicit: true }, session));
    }

    private static async Task<ExitCode> StartAsync(DrainRequest request, bool shouldConfirm, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        if (!shouldConfirm || !session.CanAsk)
            return Print(session, await daemon.Client.DrainAsync(request, daemon.Unary()));

        var show = new DrainRequest { Action = DrainAction.Show };
        var drain = await daemon.Client.DrainAsync(show, daemon.Unary());
        var (wasDraining, scarce) = (drain.Draining, drain.Scarce);
        if (wasDraining) await OneCopyPrompt.AskAsync(session, scarce);
        else
        {
            Confirm(session, drain);
            drain = await daemon.Client.DrainAsync(request, daemon.Unary());
            await OneCopyPrompt.AgreeAsync(session, scarce);
        }
        Print(session, scarce.Count == 0 ? drain : await daemon.Client.DrainAsync(show, daemon.Unary()));
        if (wasDraining)
            session.PrintHint("To stop the handover and keep the remaining data: weightswarm drain cancel");
        return ExitCode.Ok;
    }

    private static ExitCode Print(CliSession session, DrainReply reply) =>
        session.Print(reply, text => NodeDrainReport.WriteDrain(text, reply));

    private static void Confirm(CliSession session, DrainReply drain)
    {
        var text = session.Terminal.CreateErrorOutput();
        text.Line(drain.SlicesLeft == 0
            ? "This node stores no data for the network. After `weightswarm drain`, it will not accept any."
            : $"This node hands its {ByteSize.FormatCompact(drain.BytesLeft)} of network data over to other nodes, " +
                "then deletes it here. It takes as long as they need to copy it; no new data is accepted in the " +
                "meantime.");
        if (drain.SlicesInPlace > 0) text.Line("Your own files are kept and remain shared.");
        text.Notes(drain.Advice);
        OneCopyPrompt.Describe(session, drain.Scarce);
        text.Line("You can stop at any time with: weightswarm drain cancel");
        if (!session.Confirm("Start the handover?"))
            throw new CommandException(ErrorCode.NotConfirmed, "nothing was changed");
    }

    private static Command CreateSubcommand(
        CommandLine commandLine, string name, string description, DrainAction action) =>
        commandLine.BindCall(
            new Command(name, description),
            (daemon, _) => daemon.Client.DrainAsync(new() { Action = action }, daemon.Unary()),
            NodeDrainReport.WriteDrain);
}
