using System.CommandLine;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>unshare MODEL</c>: ends this node's part in one model.</summary>
internal static class UnshareCommand
{
    internal sealed record Options(string Model, bool Now, bool Yes);

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var now = new Option<bool>("--now")
        {
            Description = "Delete it from donated folders without waiting for other copies",
        };
        var yes = new Option<bool>("--yes", "-y") { Description = "With --now: delete without a question" };
        var command = new Command(
            "unshare", "Stop sharing one model; your own files stay, and what you keep for others goes")
        {
            model, now, yes,
        };
        // Never `withdraw`: who tidies a disk up must not take a model from the network.
        command.Aliases.Add("rm");
        commandLine.Bind(
            command, parsed => new Options(parsed.GetRequiredValue(model), parsed.GetValue(now), parsed.GetValue(yes)),
            RunAsync);
        return command;
    }

    private static async Task<ExitCode> RunAsync(Options options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var model = options.Now ? await ConfirmAsync(options, session, daemon) : options.Model;
        session.BeginChange("weightswarm ls");
        // No timeout: deleting terabytes can take minutes.
        var reply = await daemon.Client.UnshareAsync(
            new UnshareRequest { Model = model, Now = options.Now }, daemon.Streaming());
        session.Print(
            "unshare", json => UnshareReport.WriteJson(json, reply), text => UnshareReport.Write(text, reply));
        return ExitCode.Ok;
    }

    /// <summary>Says what would be lost and asks on a terminal. Returns the id of the model that was shown.</summary>
    /// <exception cref="CliException">The answer is no, or the daemon is too old.</exception>
    private static async Task<string> ConfirmAsync(Options options, Session session, DaemonConnection daemon)
    {
        var preview = await daemon.Client.UnshareAsync(
            new UnshareRequest { Model = options.Model, Now = true, Preview = true }, daemon.Unary());
        if (!preview.Deletes)
            throw new CliException(ExitCode.Failure, "old-daemon",
                $"the running daemon is too old for --now: it has unshared {preview.Name} and waits for other copies. "
                + "Restart it with this version, then repeat the command");
        if (!preview.InDonation || session.Json) return preview.InfoHashV2;
        UnshareReport.WriteLoss(session.Terminal.Aside(), preview);
        return options.Yes || !session.CanAsk || AddCommand.IsYes(session, "Delete it?") ? preview.InfoHashV2
            : throw new CliException(ExitCode.Failure, "not-confirmed", "nothing was changed");
    }
}
