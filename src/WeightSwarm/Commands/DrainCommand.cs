using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>drain</c>: starts, shows or cancels moving the data stored for the network to other nodes.</summary>
internal static class DrainCommand
{
    /// <param name="Action">Start, show or cancel.</param>
    /// <param name="DeadlineS">Seconds until data is deleted without waiting for other nodes; 0 for never.</param>
    /// <param name="ShouldConfirm">Whether to ask for confirmation when interactive.</param>
    private sealed record Options(DrainAction Action, ulong DeadlineS, bool ShouldConfirm);

    public static Command Create(CommandLine commandLine)
    {
        var deadline = CommonOptions.Deadline();
        var yes = new Option<bool>("--yes", "-y") { Description = "Start without asking for confirmation" };
        var command = new Command("drain", "Move all data in the donated folders to other nodes")
        {
            deadline, yes,
            CreateSubcommand(
                commandLine, "show", "Show how much data has yet to move to other nodes", DrainAction.Show),
            CreateSubcommand(
                commandLine, "cancel", "Stop moving data to other nodes, and keep everything that is not yet " +
                    "permanently deleted",
                DrainAction.Cancel),
        };
        return commandLine.Bind(
            command,
            parsed => new Options(
                DrainAction.Start, parsed.GetValue(deadline),
                ShouldConfirm: !parsed.GetValue(yes) && parsed.GetResult(deadline) is null or { Implicit: true }),
            RunAsync);
    }

    private static async Task<ExitCode> RunAsync(Options options, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        if (options.ShouldConfirm && session.CanAsk)
        {
            var now = await daemon.Client.DrainAsync(new DrainRequest { Action = DrainAction.Show }, daemon.Unary());
            if (now.Draining)
            {
                Print(session, now);
                session.PrintHint("To stop draining and keep the remaining data: weightswarm drain cancel");
                return ExitCode.Ok;
            }
            Confirm(session, now);
        }
        var request = new DrainRequest { Action = options.Action, DeadlineS = options.DeadlineS };
        Print(session, await daemon.Client.DrainAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    private static void Print(CliSession session, DrainReply reply) => session.Print("drain",
        json => NodeDrainReport.WriteDrain(json, reply),
        text => NodeDrainReport.WriteDrain(text, reply, session.Terminal.Clock.GetUtcNow()));

    private static void Confirm(CliSession session, DrainReply now)
    {
        var text = session.Terminal.CreateErrorOutput();
        text.Line(now.SlicesLeft == 0
            ? "This node stores no data for the network. While draining, it will not accept any."
            : $"This node hands its {ByteSize.FormatCompact(now.BytesLeft)} of network data over to other nodes, " +
                "then deletes it here. It takes as long as they need to copy it; no new data is accepted in the " +
                "meantime.");
        if (now.SlicesInPlace > 0) text.Line("Your own files are kept and remain shared.");
        text.Notes(now.Advice);
        text.Line("You can stop at any time with: weightswarm drain cancel");
        if (!session.Confirm("Start draining?"))
            throw new CliException(ExitCode.Failure, "not-confirmed", "nothing was changed");
    }

    private static Command CreateSubcommand(
        CommandLine commandLine, string name, string description, DrainAction action)
    {
        var command = new Command(name, description);
        return commandLine.Bind(command, _ => new Options(action, 0, ShouldConfirm: false), RunAsync);
    }
}
