using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>unshare MODEL</c>: stops sharing a model from this node.</summary>
internal static class UnshareCommand
{
    private sealed record Options(string Model, bool Now, bool Yes);

    public static Command Create(CommandLine commandLine)
    {
        var model = CommonOptions.Model();
        var now = new Option<bool>("--now")
        {
            Description = "Delete the model from donated folders without waiting for other nodes to copy it",
        };
        var yes = new Option<bool>("--yes", "-y")
        {
            Description = "With --now: delete without asking for confirmation",
        };
        var command = new Command(
            "unshare", "Stop sharing a model and remove it from donated folders; your own files are kept")
        {
            model, now, yes,
        };
        return commandLine.Bind(
            command, parsed => new Options(parsed.GetRequiredValue(model), parsed.GetValue(now), parsed.GetValue(yes)),
            RunAsync);
    }

    private static async Task<ExitCode> RunAsync(Options options, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var model = options.Now ? await ConfirmAsync(options, session, daemon) : options.Model;
        session.BeginChange("weightswarm ls");
        // No timeout: deleting terabytes can take minutes.
        var reply = await daemon.Client.UnshareAsync(
            new UnshareRequest { Model = model, Now = options.Now }, daemon.Streaming());
        return session.Print(reply, text => WriteText(text, reply));
    }

    /// <summary>Shows what would be lost and asks for confirmation on a terminal. Returns the model's id.</summary>
    /// <exception cref="CliException">The user did not confirm, or the daemon is too old.</exception>
    private static async Task<string> ConfirmAsync(Options options, CliSession session, DaemonConnection daemon)
    {
        var preview = await daemon.Client.UnshareAsync(
            new UnshareRequest { Model = options.Model, Now = true, Preview = true }, daemon.Unary());
        if (!preview.Deletes)
            throw new CliException(ExitCode.Failure, "old-daemon",
                $"the running daemon is too old for --now: it has stopped sharing {preview.Name}, but deletes it " +
                "only after other nodes have copied it. Restart it with this version, then repeat the command");
        if (!preview.InDonation || session.Json) return preview.InfoHashV2;
        var text = session.Terminal.CreateErrorOutput();
        text.Line(StopSharingMessages.DescribeDeletion(preview));
        text.Line(StopSharingMessages.DescribeOtherCopies(preview));
        return options.Yes || !session.CanAsk || session.Confirm("Delete it?") ? preview.InfoHashV2
            : throw new CliException(ExitCode.Failure, "not-confirmed", "nothing was changed");
    }

    private static void WriteText(TextOutput text, UnshareReply reply)
    {
        text.Line($"{reply.Name}@{reply.Revision} is no longer shared by this node");
        foreach (var effect in StopSharingMessages.DescribeEffects(reply)) text.Line(effect);
        if (reply is { Deletes: false, InDonation: true })
            text.Line($"To free the space without waiting: `weightswarm unshare {reply.InfoHashV2[..12]} --now`");
        text.Line($"This node will not fetch {(reply.RuleCoversName ? "any revision of it" : "it")} again. To remove " +
            $"that rule: weightswarm accept {reply.Rule}");
    }
}
