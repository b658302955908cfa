using System.CommandLine;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>drain</c>: hand all that is kept for others over to other nodes, see how far that is, or stop it. Somebody who
/// only wonders what it does is told, and asked.
/// </summary>
internal static class DrainCommand
{
    /// <param name="Action">Start, show or cancel.</param>
    /// <param name="DeadlineS">Seconds after which nothing waits for other nodes; 0: never.</param>
    /// <param name="Asks">Whether it begins only after a question, where there is somebody to answer it.</param>
    internal sealed record Options(DrainAction Action, ulong DeadlineS, bool Asks);

    public static Command Create(CommandLine commandLine)
    {
        var deadline = CommonOptions.Deadline();
        var yes = new Option<bool>("--yes", "-y") { Description = "Begin without a question" };
        var command = new Command("drain", "Hand over all that you keep for others, then delete it")
        {
            deadline, yes,
            Sub(commandLine, "show", "Show how far a drain is", DrainAction.Show),
            Sub(
                commandLine, "cancel", "Stop draining: keep what is still here, and bring back what is in the trash",
                DrainAction.Cancel),
        };
        commandLine.Bind(
            command,
            parsed => new Options(
                DrainAction.Start, parsed.GetValue(deadline),
                Asks: !parsed.GetValue(yes) && parsed.GetResult(deadline) is null or { Implicit: true }),
            RunAsync);
        return command;
    }

    public static async Task<ExitCode> RunAsync(Options options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        if (options.Asks && session.CanAsk)
        {
            var now = await daemon.Client.DrainAsync(new DrainRequest { Action = DrainAction.Show }, daemon.Unary());
            if (now.Draining)
            {
                Print(session, now);
                session.Hint("To stop it and keep what is still here: weightswarm drain cancel");
                return ExitCode.Ok;
            }
            Confirm(session, now);
        }
        var request = new DrainRequest { Action = options.Action, DeadlineS = options.DeadlineS };
        Print(session, await daemon.Client.DrainAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    private static void Print(Session session, DrainReply reply) => session.Print("drain",
        json => ReleaseReport.WriteDrain(json, reply),
        text => ReleaseReport.WriteDrain(text, reply, session.Terminal.Clock.GetUtcNow()));

    /// <exception cref="CliException">The answer is no.</exception>
    private static void Confirm(Session session, DrainReply now)
    {
        var text = session.Terminal.Aside();
        text.Line(now.SlicesLeft == 0
            ? "This node keeps nothing for others now. While it drains, it takes nothing either."
            : $"This hands over to other nodes all that this one keeps for others, " +
                $"{ByteSize.FormatCompact(now.BytesLeft)}, "
                + "and then deletes it here. That takes as long as they need to copy it; nothing new comes meanwhile.");
        if (now.SlicesInPlace > 0) text.Line("Your own files stay, and stay shared.");
        text.Line("You can stop at any time with: weightswarm drain cancel");
        if (!AddCommand.IsYes(session, "Begin?"))
            throw new CliException(ExitCode.Failure, "not-confirmed", "nothing was changed");
    }

    private static Command Sub(CommandLine commandLine, string name, string description, DrainAction action)
    {
        var command = new Command(name, description);
        commandLine.Bind(command, _ => new Options(action, 0, Asks: false), RunAsync);
        return command;
    }
}
