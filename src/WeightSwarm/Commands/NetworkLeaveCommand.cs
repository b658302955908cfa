using WeightSwarm.Cli.Connection;
using WeightSwarm.Control.Networks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>network leave</c>, and the confirmation prompt for every command that leaves a network.</summary>
internal static class NetworkLeaveCommand
{
    private const int MaxListed = 20;

    public static Command Create(CommandLine commandLine)
    {
        var yes = CreateYesOption();
        var command = new Command("leave", "Leave the network; this node keeps all its files") { yes };
        return commandLine.Bind(command, parsed => parsed.GetValue(yes), RunAsync);
    }

    public static Option<bool> CreateYesOption() =>
        Syntax.Flag("--yes", "Leave the current network without asking", alias: "-y");

    /// <summary>
    /// Prints the consequences of leaving the network, plus the calling command's own warnings, and asks for
    /// confirmation unless <paramref name="yes"/> is set.
    /// </summary>
    /// <exception cref="CommandException">The owner did not confirm.</exception>
    public static async Task<LeavePreview> ConfirmAsync(
        DaemonConnection daemon, CliSession session, bool yes, Func<LeavePreview, IEnumerable<string>> getWarnings)
    {
        var preview = await daemon.Client.PreviewLeaveAsync(new PreviewLeaveRequest(), daemon.Unary());
        preview.Warnings.AddRange(getWarnings(preview));
        var lines = Describe(preview, session.IsWide || session.Json ? int.MaxValue : MaxListed).ToList();
        foreach (var line in lines) session.PrintHint(line);
        if (yes || (session.CanAsk && session.Confirm("Leave it?"))) return preview;
        throw new CommandException(
            ErrorCode.NotConfirmed, "nothing was changed" + (session.CanAsk ? "" : "; add --yes to confirm"))
        {
            Details = session.Json ? lines : [],
        };
    }

    private static async Task<ExitCode> RunAsync(bool yes, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var left = await ConfirmAsync(daemon, session, yes, _ => []);
        session.BeginChange("weightswarm network");
        var reply = await daemon.Client.LeaveNetworkAsync(new LeaveNetworkRequest(), daemon.Streaming());
        NetworkCommand.Print(session, reply, left);
        foreach (var folder in left.Donations)
        {
            // Leaving has cut its handover short, and the owner still wants the space.
            var shouldAsk = left.HandingOver.Contains(folder) && session.CanAsk && !yes;
            if (!shouldAsk || !await TryEraseAsync(daemon, session, folder))
                session.PrintHint(
                    $"To erase its copies and stop donating: weightswarm donate 0 {ShellQuoting.Quote(folder)}");
        }
        return ExitCode.Ok;
    }

    private static async Task<bool> TryEraseAsync(DaemonConnection daemon, CliSession session, string folder)
    {
        var request = new DonateRequest { Path = folder, Erase = { await FormerCopyPrompt.AskAsync(session, folder) } };
        if (request.Erase.Count == 0) return false;
        var reply = await daemon.Client.DonateAsync(request, daemon.Streaming());
        foreach (var note in reply.Notes) session.PrintMessage($"{note}.");
        return true;
    }

    private static IEnumerable<string> Describe(LeavePreview preview, int maxListed)
    {
        yield return $"You are leaving the network {(preview.Name.Length > 0 ? preview.Name : preview.NetworkId)}. "
            + "All files stay on this node.";
        if (preview.LastCopies is { Count: > 0 and var count } last)
        {
            yield return NetworkChangeMessages.IntroduceLastCopies(preview);
            foreach (var model in last.Take(maxListed)) yield return $"  {model}";
            if (count > maxListed) yield return $"  and {count - maxListed} more (use --wide to list all)";
        }
        foreach (var warning in preview.Warnings) yield return warning;
    }
}
