using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>donate [SIZE [PATH]]</c>: donates disk space, takes it back (size 0), or lists the donated folders.
/// <c>donations</c> only lists them.
/// </summary>
internal static class DonateCommand
{
    /// <param name="Size">The size and folder; null to only show the donations.</param>
    /// <param name="DeadlineS">Seconds until excess slices are deleted without waiting for handover; 0 for
    /// never.</param>
    /// <param name="TakeOver">Adopt the folder of a node that no longer exists.</param>
    /// <param name="Yes">Open the folder to the service without asking.</param>
    private sealed record Options(DonateArguments? Size, ulong DeadlineS, bool TakeOver, bool Yes);

    private static CommandGuide Guide => new(
        "docs/disk-space.md",
        [
            new("sudo weightswarm donate 2TB /mnt/disk2", "Donate space on a disk, or change the amount"),
            new("sudo weightswarm donate 80% /mnt/disk2", "Donate a share of the disk's free space"),
            new("weightswarm donate 0 /mnt/disk2", "Hand the copies over to other nodes, and stop donating"),
            new("weightswarm donations", "List the donated folders"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var size = Syntax.OptionalArgument(
            "SIZE", "Space to donate: a size (500GB) or a share of the free space (50%, all). 0 hands the data " +
            "over to other nodes and empties the folder. Omit SIZE to list the donated folders");
        size.CompletionSources.Add("all");
        var path = Syntax.OptionalArgument(
            "PATH", "Folder to use (default: 'donation' in the state folder, or /data in a container)");
        // `donate 500 GB PATH` has a third argument.
        var last = new Argument<string>("LAST") { Hidden = true, Arity = ArgumentArity.ZeroOrOne };
        var deadline = CommonOptions.Deadline();
        var takeOver = Syntax.BareFlag(
            "--take-over", "Take over the donated folder of a lost node, including its models");
        var yes = Syntax.Flag(
            "--yes", "Give the system service access to PATH without asking (requires sudo)", alias: "-y");
        var command = new GuidedCommand("donate", "Donate disk space, change the amount, or stop donating", Guide)
        {
            size, path, last, deadline, takeOver, yes,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(size) is not { Tokens.Count: 1 })
            {
                if (result.GetResult(deadline) is { Implicit: false }) result.AddError("--deadline requires SIZE");
                if (result.GetResult(takeOver) is { Implicit: false }) result.AddError("--take-over requires SIZE");
                return;
            }
            DonateArguments.Parse(
                result.GetValue(size)!, result.GetValue(path), result.GetValue(last), out var problem);
            if (problem.Length > 0) result.AddError(problem);
        });
        return commandLine.Bind(command, parsed => new Options(
            parsed.GetValue(size) is { } given
                ? DonateArguments.Parse(given, parsed.GetValue(path), parsed.GetValue(last), out _) : null,
            parsed.GetValue(deadline), parsed.GetValue(takeOver), parsed.GetValue(yes)),
            (options, session) => RunAsync(options, session, commandLine.Machine));
    }

    public static Command CreateDonations(CommandLine commandLine) =>
        commandLine.BindCall(
            new Command("donations", "List the donated folders"),
            (daemon, _) => daemon.Client.DonationsAsync(new(), daemon.Unary()), DonationSummary.Write);

    private static async Task<ExitCode> RunAsync(Options options, CliSession session, HostMachine machine)
    {
        if (options.Size is not { } size) return await ShowAsync(session);
        var request = new DonateRequest
        {
            Bytes = size.Bytes,
            Share = size.Share,
            Path = size.Path.Length == 0 ? "" : Path.GetFullPath(size.Path),
            DeadlineS = options.DeadlineS,
            TakeOver = options.TakeOver,
        };
        if (request.Path.Length == 0 && session.CanAsk && !options.Yes)
            request.Path = await DonationFolderPrompt.AskAsync(session, mayAdd: size.Bytes > 0);
        // --yes only opens a folder to the service. Scripts pass it, so it is no consent to erasing.
        if (request is { Bytes: 0, Share: 0, DeadlineS: 0, TakeOver: false } && session.CanAsk && !options.Yes)
            request.Erase.Add(await FormerCopyPrompt.AskAsync(session, request.Path));
        var reply = await DonateAsync(request, options.Yes, session, machine);
        if (!options.Yes && await OneCopyPrompt.AskAsync(session, reply.Scarce))
        {
            var notes = reply.Notes;
            reply = await session.CallAsync(daemon => daemon.Client.DonationsAsync(new(), daemon.Unary()));
            reply.Notes.Add(notes);
        }
        if (request.Path.Length == 0 && DonationFolderPrompt.GetWarning(reply) is { } warning)
        {
            if (session.Json) reply.Warnings.Add(warning);
            else session.PrintMessage($"Warning: {warning}");
        }
        if (!session.Json) FormerCopyPrompt.Summarise(reply, request.Path);
        return session.Print(reply, text => DonationSummary.Write(text, reply));
    }

    /// <summary>
    /// Donates a folder. If the sandboxed service cannot write there, first offers to grant it access.
    /// </summary>
    public static Task<DonationsReply> DonateAsync(
        DonateRequest request, bool yes, CliSession session, HostMachine machine, bool isChosen = false) =>
        new FolderAccessGranter(session, machine, yes) { IsChosen = isChosen }.WriteAsync(request.Path, async folder =>
        {
            using var daemon = await session.ConnectAsync();
            session.BeginChange("weightswarm donate");
            // Importing the metadata of a large disk, or erasing it, can take longer than the usual timeout.
            var call = request.TakeOver || request.Erase.Count > 0 ? daemon.Streaming() : daemon.Unary();
            var reply = daemon.Client.DonateAsync(new DonateRequest(request) { Path = folder }, call).ResponseAsync;
            return await (request.TakeOver ? ExistingPathCheck.RunAsync(folder, machine, reply) : reply);
        }, folder => CheckSizeAsync(request, machine.ResolvePath(folder), session));

    /// <summary>Rejects a size that exceeds a volume which the service may be unable to see.</summary>
    private static async Task CheckSizeAsync(DonateRequest request, string folder, CliSession session)
    {
        // A folder that is taken over may already fill its volume.
        if (request.TakeOver || request.Share > 0) return;
        var bytes = (long)Math.Min(request.Bytes, long.MaxValue);
        var volumes = new LinuxVolumeInspector();
        if (volumes.GetVolume(SymlinkPathResolver.FindNearestExisting(folder)) is not { } volume) return;
        if (volume.ExplainTooLarge(bytes, folder, donatedBytes: 0) is null) return;

        // The size that the error suggests must leave room for the volume's other donations.
        var reply = await session.CallAsync(daemon => daemon.Client.DonationsAsync(new(), daemon.Unary()));
        var donated = reply.Donations
            .Where(other => other.Path != folder && volumes.GetVolume(other.Path)?.Device == volume.Device)
            .Sum(other => (long)other.QuotaBytes);
        throw new CommandException(ErrorCode.TooLarge, volume.ExplainTooLarge(bytes, folder, donated)!);
    }

    private static async Task<ExitCode> ShowAsync(CliSession session)
    {
        var reply = await session.CallAsync(daemon => daemon.Client.DonationsAsync(new(), daemon.Unary()));
        session.Print(reply, text => DonationSummary.Write(text, reply));
        if (reply.Donations.Count == 0) return ExitCode.Ok;
        var path = reply.Donations is [var only] ? ShellQuoting.Quote(only.Path) : "PATH";
        session.PrintHint($"To resize it: weightswarm donate SIZE {path}");
        session.PrintHint($"To stop donating it: weightswarm donate 0 {path}");
        return ExitCode.Ok;
    }
}
