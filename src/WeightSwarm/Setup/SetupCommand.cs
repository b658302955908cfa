using Grpc.Core;
using WeightSwarm.Cli.Commands;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Setup;

/// <summary>
/// <c>setup</c>: prepares a new node so that models can be added. Each step starts from the node's current state, so
/// the command can be interrupted and repeated. It never leaves a network or removes a donated folder.
/// </summary>
internal static class SetupCommand
{
    private static readonly TimeSpan _startupPoll = TimeSpan.FromMilliseconds(500);

    private static CommandGuide Guide => new(
        "docs/getting-started.md",
        [
            new("sudo weightswarm setup", "Answer a few questions"),
            new("sudo weightswarm setup --create home --donate 500GB --folder /mnt/disk2 --yes",
                "Start a public network without questions"),
            new("sudo weightswarm setup --invite INVITE --donate 50% --yes",
                "Join a friend's network without questions"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var invite = CreateOption("--invite", "INVITE", "Join a network using this invite, or its site's link");
        var at = Syntax.Value<string[]>(
            "--at", "HOST:PORT", "Address or DNS name of a node to try besides those in the invite; may be repeated");
        var create = CreateOption("--create", "NAME", "Create a network with this name (default: my-network)");
        var isPrivate = Syntax.Flag(
            "--private", "Let only the new network's nodes download its models; otherwise anyone can");
        var donate = CreateOption(
            "--donate", "SIZE", "Space to donate: a size (500GB), a share of the free space (50%, all), or 'none'");
        donate.CompletionSources.Add("all", "none");
        var folder = CreateOption(
            "--folder", "PATH", "Folder or disk for the donated space (default: a folder named 'donation' in the " +
                "state folder)");
        var user = CreateOption("--user", "USER", "Let USER control the service without sudo; 'none' skips this step");
        user.CompletionSources.Add("none");
        var name = CreateOption("--name", "NAME", "Name that other nodes show beside this node's id");
        var singleCopy = Syntax.Choice(
            "--single-copy", ["yes", "no"],
            "'yes' stops the warning that each model has only one copy, for a node that is alone");
        var yes = Syntax.Flag(
            "--yes", "Do not ask questions. Unless other options or an earlier setup say otherwise, create a " +
            "public network, donate half of the free space and let the user who ran sudo control the service. " +
            "The service also gets write access to --folder", alias: "-y");
        var command = new GuidedCommand(
            "setup", "Set up this node: its network, its disk space and your access to it", Guide)
        {
            invite, at, create, isPrivate, donate, folder, user, name, singleCopy, yes,
        };
        return commandLine.Bind(command, parsed => new SetupOptions
        {
            Invite = parsed.GetValue(invite),
            At = parsed.GetValue(at) ?? [],
            Create = parsed.GetValue(create),
            Private = parsed.GetValue(isPrivate),
            Donate = parsed.GetValue(donate),
            Folder = parsed.GetValue(folder) is { } path ? Path.GetFullPath(path) : null,
            User = parsed.GetValue(user),
            Name = parsed.GetValue(name),
            SingleCopy = parsed.GetValue(singleCopy) is { } answer ? answer == "yes" : null,
            Yes = parsed.GetValue(yes),
        }, (options, session) => RunAsync(options, session, commandLine.Machine));
    }

    private static Option<string> CreateOption(string name, string helpName, string description)
    {
        var option = Syntax.Value<string>(name, helpName, description);
        // An unset shell variable must not turn into a default.
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value.Length: 0 }]) result.AddError($"{name} is empty: specify {helpName}");
        });
        return option;
    }

    private static async Task<ExitCode> RunAsync(SetupOptions options, CliSession session, HostMachine machine)
    {
        RejectConflicts(options);
        var prompt = new SetupPrompt(session, options.Yes);
        var membership = new GroupMembershipStep(session, machine, prompt);
        DiskSpaceDonationStep.Validate(options);
        membership.Validate(options.User);
        session.AfterInterrupt = SetupPrompt.AfterInterrupt;
        var status = await GetStatusAsync(session);
        if (await new RecoveryStep(session, prompt).RunAsync(options, status))
        {
            await membership.RunAsync(options.User);
            return ExitCode.Ok;
        }
        if (!prompt.HasAnswers) RequireAnswers(options, status);

        var join = await new NetworkStep(session, prompt).RunAsync(options, status.Network);
        var asksForFirstDonation = prompt.IsInteractive && options.Donate is null && status.Donations.Count == 0;
        var isVolunteer = status.Network is { } network ? !network.Founder : join is not null;
        if (asksForFirstDonation && isVolunteer) await CataloguePreviewStep.RunAsync(session);
        await SetNameAsync(options.Name, status, session, prompt);
        var warnings = await new DiskSpaceDonationStep(session, machine, prompt).RunAsync(options, status);
        var user = await membership.RunAsync(options.User);
        // Opening a folder to the service restarts it.
        var current = await GetStatusAsync(session);
        await DeclinedDonationStep.RunAsync(current, session);
        if (asksForFirstDonation) await new FollowLabStep(session, prompt).RunAsync(current);
        if (options.SingleCopy is { } isAccepted) await AcknowledgeSingleCopyAsync(isAccepted, current, session);
        var reachability = await ReachabilityCheck.RunAsync(session, join);
        if (prompt.IsInteractive) session.PrintMessage("");
        SetupReport.Print(session, await GetStatusAsync(session), reachability, user, warnings);
        return ExitCode.Ok;
    }

    private static void RejectConflicts(SetupOptions options)
    {
        var conflict = options switch
        {
            { Invite: not null, Create: not null } => "specify either --invite or --create, not both",
            { Invite: not null, Private: true } => "--private applies only to a new network and cannot be used with " +
                "--invite",
            { Invite: not null, SingleCopy: true } => "--single-copy yes is for a node that is alone and cannot be " +
                "used with --invite",
            { Name: { } name } => NodeName.Validate(NodeName.Clean(name)),
            _ => null,
        };
        if (conflict is not null) throw CommandException.Usage(conflict);
    }

    private static void RequireAnswers(SetupOptions options, StatusReply status)
    {
        List<string> missing = [];
        if (status.Network is null && options is { Invite: null, Create: null })
            missing.Add("--invite INVITE or --create NAME");
        if (options.Donate is null && (status.Donations.Count == 0 || options.Folder is not null))
            missing.Add("--donate SIZE or --donate none");
        if (missing.Count == 0) return;
        throw new CommandException(
            ErrorCode.Usage,
            "setup can ask questions only on a terminal and without --json, so nothing was changed; add --yes to " +
            "take the defaults, or specify:")
        {
            Details = missing,
        };
    }

    // A host name may be private, so it becomes the node's name only as the answer to a question.
    private static async Task SetNameAsync(string? option, StatusReply status, CliSession session, SetupPrompt prompt)
    {
        var isSetUp = status is { Network: not null, Donations.Count: > 0 };
        if (option is not null) await SetAsync(option);
        else if (prompt.IsInteractive && !isSetUp && status.NodeName.Length == 0)
        {
            var offered = NodeName.Suggest(session.Machine.HostName) is { Length: > 0 } host ? host : SetupOptions.None;
            prompt.Introduce("A name helps people to recognise this node. Every node can see it.");
            await prompt.RetryAsync(async () =>
            {
                var answer = await prompt.AskAsync("Name of this node, or 'none'", offered);
                if (!answer.Equals(SetupOptions.None, StringComparison.OrdinalIgnoreCase)) await SetAsync(answer);
            });
        }

        Task SetAsync(string name) => name == status.NodeName ? Task.CompletedTask
            : session.CallAsync(daemon => daemon.Client.SetLabelsAsync(new() { Name = name }, daemon.Unary()));
    }

    private static async Task AcknowledgeSingleCopyAsync(bool isAccepted, StatusReply status, CliSession session)
    {
        var isAlone = status is { Network.CharterKnown: true, NodesKnown: 0 };
        if (isAccepted && !isAlone) session.PrintHint("--single-copy is ignored: the network has other nodes.");
        else
            await session.CallAsync(daemon =>
                daemon.Client.AcknowledgeSingleCopyAsync(new() { Acknowledged = isAccepted }, daemon.Unary()));
    }

    /// <summary>Returns the node's status, waiting for a daemon that is still starting.</summary>
    private static async Task<StatusReply> GetStatusAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        for (var isFirst = true; ; isFirst = false)
            try
            {
                return await daemon.Client.StatusAsync(new StatusRequest(), daemon.Unary());
            }
            catch (RpcException e) when (e.Trailers.GetValue(ControlChannel.StartingTrailer) is not null)
            {
                if (isFirst) session.PrintHint("Waiting for the daemon to start.");
                await Task.Delay(_startupPoll, session.Terminal.Clock, session.Cancellation);
            }
    }
}
