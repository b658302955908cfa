using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Networks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>network create|join|show</c>: manages this node's network membership.</summary>
internal static class NetworkCommand
{
    private static readonly TimeSpan _charterTimeout = TimeSpan.FromSeconds(10), _peerTimeout = TimeSpan.FromSeconds(3),
        _dhtTimeout = TimeSpan.FromSeconds(5), _pollInterval = TimeSpan.FromMilliseconds(200);

    private static CommandGuide Guide => new(
        "docs/network.md",
        [
            new("weightswarm network", "Show this node's network and its rules"),
            new("weightswarm network create home --private",
                "Start a network whose models only its own nodes can download"),
            new("weightswarm network join INVITE",
                "Join with the text that 'weightswarm invite' printed on another node"),
            new("weightswarm network members", "List the nodes, and see whose copies count"),
            new("weightswarm network set --copies 3", "Keep three copies of each model (needs the founder's key)"),
        ]);

    public static Command Create(CommandLine commandLine)
    {
        var command = new GuidedCommand("network", "Show, create, join, change or leave a network", Guide)
        {
            CreateCreate(commandLine), CreateJoin(commandLine),
            commandLine.Bind(new Command("show", "Show the network and its rules"), ShowAsync),
            SetNetworkRulesCommand.Create(commandLine), NetworkLeaveCommand.Create(commandLine),
            OfferModelsCommand.Create(commandLine), CuratorCommand.Create(commandLine),
        };
        foreach (var member in MemberCommands.CreateForNetwork(commandLine)) command.Add(member);
        return commandLine.Bind(command, ShowWithHintsAsync);
    }

    private static async Task<ExitCode> CreateAsync(CreateNetworkRequest request, bool yes, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var left = request.FromCurrent
            ? await NetworkLeaveCommand.ConfirmAsync(daemon, session, yes, GetSuccessorWarnings) : null;
        session.BeginChange("weightswarm network");
        var reply = await daemon.Client.CreateNetworkAsync(request, daemon.Streaming());
        Print(session, reply, left);
        if (reply.HasLocalModels) await OfferModelsCommand.FollowUpAsync(daemon, session, mayAsk: !yes);
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> JoinAsync(JoinNetworkRequest request, bool yes, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        NetworkReply reply;
        LeavePreview? left = null;
        session.BeginChange("weightswarm network");
        try
        {
            reply = await daemon.Client.JoinNetworkAsync(request, daemon.Streaming());
        }
        catch (RpcException e) when ((yes || session.CanAsk) && DaemonErrorMapper.From(e).Code == ErrorCode.HasNetwork)
        {
            left = await NetworkLeaveCommand.ConfirmAsync(daemon, session, yes, NetworkChangeMessages.GetJoinWarnings);
            request.LeaveCurrent = true;
            reply = await daemon.Client.JoinNetworkAsync(request, daemon.Streaming());
        }
        var waits = session is { Json: false, Terminal.OutIsTerminal: true };
        Print(session, waits ? await WaitForPeersAsync(daemon, session, reply) : reply, left);
        if (reply.HasLocalModels)
            await OfferModelsCommand.FollowUpAsync(daemon, session, mayAsk: !yes && request.Offer is null);
        return ExitCode.Ok;
    }

    private static IEnumerable<string> GetSuccessorWarnings(LeavePreview current)
    {
        yield return "The new network gets the catalogue and the rules, but no nodes or curators. The current " +
            "nodes need a new invite, and keep their copies when they join. Until then, only this node's copies count.";
        if (current.Curators.Count > 0)
            yield return "The current network's curators (nodes allowed to add models) are " +
                $"{string.Join(", ", current.Curators.Select(DisplayFormatter.Abbreviate))}. To reappoint one after " +
                "it joins the new network: weightswarm network curator add NODE";
        foreach (var inherited in current.Inherited) yield return inherited;
        if (!current.CaughtUp)
            yield return "This node has not finished syncing with another node, so its catalogue may be out of date.";
    }

    /// <summary>
    /// After joining, waits briefly for the network rules and the first peers, so that an interactive user sees the
    /// network's details and warnings.
    /// </summary>
    private static async Task<NetworkReply> WaitForPeersAsync(
        DaemonConnection daemon, CliSession session, NetworkReply reply)
    {
        session.AfterInterrupt = "the daemon is still joining; 'weightswarm network' shows the status";
        var clock = session.Terminal.Clock;
        var (started, outcome, hadCharter) = (clock.GetTimestamp(), reply.Join, reply.Network.CharterKnown);
        var charterTimeout = outcome is { Reached: false } ? _dhtTimeout : _charterTimeout;
        while (clock.GetElapsedTime(started) < (reply.Network.CharterKnown ? _peerTimeout : charterTimeout)
            && !(reply.Network.CharterKnown && reply.Notes.Count > 0))
        {
            await Task.Delay(_pollInterval, clock, session.Cancellation);
            reply = await daemon.Client.ShowNetworkAsync(new ShowNetworkRequest(), daemon.Unary());
        }
        // Only a member can have sent the rules.
        reply.Join = outcome is { Reached: false } && !hadCharter && reply.Network.CharterKnown
            ? new JoinOutcome { Reached = true, Tried = { outcome.Tried } } : outcome;
        return reply;
    }

    private static async Task<ExitCode> ShowAsync(CliSession session) =>
        Print(session, await session.CallAsync(daemon => daemon.Client.ShowNetworkAsync(new(), daemon.Unary())));

    /// <summary>
    /// Runs <c>network</c> without a subcommand. Unlike <c>network show</c>, succeeds if the node has no network.
    /// </summary>
    private static async Task<ExitCode> ShowWithHintsAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = new NetworkReply();
        try
        {
            reply = await daemon.Client.ShowNetworkAsync(new ShowNetworkRequest(), daemon.Unary());
        }
        catch (RpcException e) when (DaemonErrorMapper.From(e).Code == ErrorCode.NoNetwork)
        {
        }
        Print(session, reply);
        if (reply.Network is not { } network) return ExitCode.Ok;
        session.PrintHint("To let another machine join: weightswarm invite");
        if (network.Founder)
            session.PrintHint("To let another node add to the catalogue: weightswarm network curator add NODE");
        return ExitCode.Ok;
    }

    private static Command CreateCreate(CommandLine commandLine)
    {
        var name = Syntax.Argument("NAME", "Name of the network");
        var copies = CommonOptions.Copies("Number of copies to keep of each model, 1 to 64 (default: 5)");
        var pace = new Option<string>("--pace")
        {
            Description = "Timing profile, such as how long to wait before replacing an offline node's copies: " +
                "'real' for normal use, or 'drill' to shorten the waits to minutes for testing (default: real)",
            DefaultValueFactory = _ => "",
        }.AcceptOnlyFromAmong("real", "drill");
        var domains = new Option<string>("--domains")
        {
            Description = "How to count copies: with 'subnet', copies that share a subnet, operator or site count as " +
                "one; with 'node', every node's copy counts (default: subnet)",
            DefaultValueFactory = _ => "",
        }.AcceptOnlyFromAmong("subnet", "node");
        var slice = Syntax.Size(
            "--slice", "Size of the parts that large models are split into, such as 64MiB (default: 1GiB)");
        var isPrivate = Syntax.Flag(
            "--private", "Keep models off the public DHT, peer exchange and local discovery; otherwise anyone can " +
            "find and download them over BitTorrent");
        var fromCurrent = Syntax.Flag(
            "--from-current", "Leave the current network and create a successor with the same catalogue and, unless " +
            "overridden by other options, the same rules");
        var yes = NetworkLeaveCommand.CreateYesOption();
        var command = new Command("create", "Create a network; this node keeps the key that controls its rules")
        {
            name, copies, pace, domains, slice, isPrivate, fromCurrent, yes,
        };
        return commandLine.Bind(command, (parsed, session) => CreateAsync(new CreateNetworkRequest
        {
            Name = parsed.GetRequiredValue(name),
            Copies = parsed.GetValue(copies),
            Pace = parsed.GetValue(pace) ?? "",
            Domains = parsed.GetValue(domains) ?? "",
            SliceBytes = parsed.GetValue(slice),
            Private = parsed.GetValue(isPrivate),
            FromCurrent = parsed.GetValue(fromCurrent),
        }, parsed.GetValue(yes), session));
    }

    private static Command CreateJoin(CommandLine commandLine)
    {
        // The shell splits a pasted invite that contains spaces or is preceded by a command.
        var invite = Syntax.Arguments(
            "INVITE", "Output of 'weightswarm invite' on another node, or the link to the network's site; quote it " +
            "if it spans several lines");
        var yes = NetworkLeaveCommand.CreateYesOption();
        var offer = Syntax.Value<string[]>(
            "--offer", "MODEL", "Submit this local model to the new network's catalogue; may be repeated");
        var at = Syntax.Value<string[]>(
            "--at", "HOST:PORT", "Address or DNS name of a node to try, and remember, besides those in the invite " +
            "(default port: 6890); may be repeated");
        var (all, includePrivate) = OfferModelsCommand.CreateAllOptions("--offer-all");
        var command = new Command("join", "Join a network using an invite; this node keeps all its files")
        {
            invite, at, yes, offer, all, includePrivate,
        };
        return commandLine.Bind(command, (parsed, session) => JoinAsync(new JoinNetworkRequest
        {
            Invite = string.Join(' ', parsed.GetRequiredValue(invite)),
            Offer = OfferModelsCommand.ReadSelection(parsed, parsed.GetValue(offer), all, includePrivate),
            At = { parsed.GetValue(at) ?? [] },
        }, parsed.GetValue(yes), session));
    }

    public static ExitCode Print(CliSession session, NetworkReply reply, LeavePreview? left = null)
    {
        session.Print(new NetworkOutput { Reply = reply, Left = left }, text =>
        {
            NetworkReport.WriteText(text, reply.Network);
            if (reply.Join is { } outcome)
                text.Field(text.IsTerminal ? "Other nodes" : "Members", outcome.Reached ? "connected" : "none reached");
            text.Notes([.. reply.Join?.Advice ?? [], .. reply.Notes]);
        });
        if (left is null || session.Json) return ExitCode.Ok;
        session.PrintMessage($"To return to the previous network{(left.Private ? " (keep this secret)" : "")}:");
        session.Terminal.CreateErrorOutput().Unwrapped($"  weightswarm network join {left.Invite}");
        return ExitCode.Ok;
    }
}
