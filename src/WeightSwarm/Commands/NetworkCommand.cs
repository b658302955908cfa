using System.CommandLine;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>network create|join|show</c>: the network that this node belongs to.</summary>
internal static class NetworkCommand
{
    private static readonly TimeSpan _meeting = TimeSpan.FromSeconds(10), _company = TimeSpan.FromSeconds(3),
        _pause = TimeSpan.FromMilliseconds(200);

    internal sealed record CreateOptions(
        string Name, uint Copies, string Pace, string Domains, ulong SliceBytes, bool Private, bool FromCurrent,
        bool Yes);

    internal sealed record JoinOptions(string Invite, bool Yes, OfferSelection? Offer);

    internal sealed record ShowOptions;

    public static Command Create(CommandLine commandLine)
    {
        var command = new Command(
            "network", "Show, create, join, change or leave a network")
        {
            CreateCreate(commandLine), CreateJoin(commandLine), CreateShow(commandLine),
            NetworkSetCommand.Create(commandLine), NetworkLeaveCommand.Create(commandLine),
            NetworkOfferCommand.Create(commandLine), CuratorCommand.Create(commandLine),
        };
        commandLine.Bind(command, _ => new ShowOptions(), LookAsync);
        return command;
    }

    public static async Task<ExitCode> CreateAsync(CreateOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new CreateNetworkRequest
        {
            Name = options.Name,
            Copies = options.Copies,
            Pace = options.Pace,
            Domains = options.Domains,
            SliceBytes = options.SliceBytes,
            Private = options.Private,
            FromCurrent = options.FromCurrent,
        };
        var left = options.FromCurrent
            ? await NetworkLeaveCommand.ConfirmAsync(daemon, session, options.Yes, GetSuccessorWarnings) : null;
        session.BeginChange("weightswarm network");
        var reply = await daemon.Client.CreateNetworkAsync(request, daemon.Streaming());
        Print(session, reply, left);
        if (reply.HasLocalModels) await NetworkOfferCommand.FollowUpAsync(daemon, session, mayAsk: !options.Yes);
        return ExitCode.Ok;
    }

    public static async Task<ExitCode> JoinAsync(JoinOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new JoinNetworkRequest { Invite = options.Invite, Offer = options.Offer };
        NetworkReply reply;
        LeavePreview? left = null;
        session.BeginChange("weightswarm network");
        try
        {
            reply = await daemon.Client.JoinNetworkAsync(request, daemon.Streaming());
        }
        catch (RpcException e) when ((options.Yes || session.CanAsk) && DaemonErrors.From(e).Code == "has-network")
        {
            left = await NetworkLeaveCommand.ConfirmAsync(daemon, session, options.Yes, GetJoinWarnings);
            request.LeaveCurrent = true;
            reply = await daemon.Client.JoinNetworkAsync(request, daemon.Streaming());
        }
        var waits = session is { Json: false, Terminal.OutIsTerminal: true };
        Print(session, waits ? await MeetAsync(daemon, session, reply) : reply, left);
        if (reply.HasLocalModels)
            await NetworkOfferCommand.FollowUpAsync(daemon, session, mayAsk: options is { Yes: false, Offer: null });
        return ExitCode.Ok;
    }

    private static IEnumerable<string> GetSuccessorWarnings(LeavePreview current)
    {
        yield return "The successor gets the catalogue and the rules, but no members or curators. Members keep their "
            + "copies when they join it with a new invite.";
        if (current.Curators.Count > 0)
            yield return $"The curators were {string.Join(", ", current.Curators.Select(Words.Brief))}. To name one "
                + "again after it has joined: weightswarm network curator add NODE";
        if (!current.CaughtUp)
            yield return "This node has not caught up with another member, so its catalogue may be out of date.";
    }

    private static IEnumerable<string> GetJoinWarnings(LeavePreview current)
    {
        if (current.Private)
            yield return "That network is private. Its models are shared in the new one only if you offer them, or if "
                + "the new catalogue lists them, too.";
    }

    /// <summary>Programs are answered at once; people wait a moment, and see which network it is, and whether all its
    /// nodes are in one home.</summary>
    private static async Task<NetworkReply> MeetAsync(DaemonConnection daemon, Session session, NetworkReply reply)
    {
        session.AfterInterrupt = "the daemon goes on joining; 'weightswarm network' shows how far it is";
        var clock = session.Terminal.Clock;
        var began = clock.GetTimestamp();
        while (clock.GetElapsedTime(began) < (reply.Network.CharterKnown ? _company : _meeting)
            && !(reply.Network.CharterKnown && reply.Notes.Count > 0))
        {
            await Task.Delay(_pause, clock, session.Cancellation);
            reply = await daemon.Client.ShowNetworkAsync(new ShowNetworkRequest(), daemon.Unary());
        }
        return reply;
    }

    public static async Task<ExitCode> ShowAsync(ShowOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        return Print(session, await daemon.Client.ShowNetworkAsync(new ShowNetworkRequest(), daemon.Unary()));
    }

    /// <summary>What <c>show</c> shows, and how to change it; that there is none is no error.</summary>
    private static async Task<ExitCode> LookAsync(ShowOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = new NetworkReply();
        try
        {
            reply = await daemon.Client.ShowNetworkAsync(new ShowNetworkRequest(), daemon.Unary());
        }
        catch (RpcException e) when (DaemonErrors.From(e).Code == "no-network")
        {
        }
        Print(session, reply);
        if (reply.Network is not { } network) return ExitCode.Ok;
        session.Hint("To let another machine join: weightswarm invite");
        if (network.Founder)
            session.Hint("To let another node add to the catalogue: weightswarm network curator add NODE");
        return ExitCode.Ok;
    }

    private static Command CreateCreate(CommandLine commandLine)
    {
        var name = new Argument<string>("NAME") { Description = "What people call it" };
        var copies = CommonOptions.Copies("How many copies are wanted of each model, 1 to 64 (default: 5)");
        var pace = new Option<string>("--pace")
        {
            Description = "How long it waits before it replaces a silent node, and the like: 'real', or 'drill' to try "
                + "it out within minutes (default: real)",
            DefaultValueFactory = _ => "",
        }.AcceptOnlyFromAmong("real", "drill");
        var domains = new Option<string>("--domains")
        {
            Description = "Which copies count by themselves: those in another home or with another provider "
                + "('subnet'), or all on other nodes ('node') (default: subnet)",
            DefaultValueFactory = _ => "",
        }.AcceptOnlyFromAmong("subnet", "node");
        var slice = CommonOptions.Size(new Option<ulong>("--slice")
        {
            Description = "How large the parts are that nodes keep of a large model, such as 64MiB (default: 1GiB)",
            HelpName = "SIZE",
        });
        var isPrivate = new Option<bool>("--private")
        {
            Description = "Keep its models off the public DHT, peer exchange and local discovery; without this, "
                + "anybody can find and fetch them over BitTorrent",
        };
        var fromCurrent = new Option<bool>("--from-current")
        {
            Description = "Leave the current network and found its successor, with the same catalogue and, unless "
                + "other options change them, the same rules",
        };
        var yes = NetworkLeaveCommand.CreateYesOption();
        var command = new Command("create", "Found a network; this node holds its founder's key")
        {
            name, copies, pace, domains, slice, isPrivate, fromCurrent, yes,
        };
        commandLine.Bind(command, parsed => new CreateOptions(
            parsed.GetRequiredValue(name), parsed.GetValue(copies), parsed.GetValue(pace) ?? "",
            parsed.GetValue(domains) ?? "", parsed.GetValue(slice), parsed.GetValue(isPrivate),
            parsed.GetValue(fromCurrent), parsed.GetValue(yes)),
            CreateAsync);
        return command;
    }

    private static Command CreateJoin(CommandLine commandLine)
    {
        // A shell takes an invite apart that has spaces in it, or a command before it.
        var invite = new Argument<string[]>("INVITE")
        {
            Description = "What 'invite' printed on another node; in quotes if it has several lines",
            Arity = ArgumentArity.OneOrMore,
        };
        var yes = NetworkLeaveCommand.CreateYesOption();
        var offer = new Option<string[]>("--offer")
        {
            Description = "Offer this model on this node to the new network; may be repeated",
            HelpName = "MODEL",
        };
        var (all, includePrivate) = NetworkOfferCommand.CreateAllOptions("--offer-all");
        var command = new Command("join", "Join the network of an invite; this node keeps all its files")
        {
            invite, yes, offer, all, includePrivate,
        };
        commandLine.Bind(command, parsed => new JoinOptions(
            string.Join(' ', parsed.GetRequiredValue(invite)), parsed.GetValue(yes),
            NetworkOfferCommand.ReadSelection(parsed, parsed.GetValue(offer), all, includePrivate)), JoinAsync);
        return command;
    }

    private static Command CreateShow(CommandLine commandLine)
    {
        var command = new Command("show", "Show the network and its rules");
        commandLine.Bind(command, _ => new ShowOptions(), ShowAsync);
        return command;
    }

    public static ExitCode Print(Session session, NetworkReply reply, LeavePreview? left = null)
    {
        session.Print("network",
            json =>
            {
                NetworkReport.WriteFields(json, reply.Network);
                if (left is not null) NetworkReport.WriteLeft(json, left);
            },
            text =>
            {
                NetworkReport.WriteText(text, reply.Network);
                text.Notes(reply.Notes);
            });
        if (left is null || session.Json) return ExitCode.Ok;
        session.Say("To return to the previous network:");
        session.Terminal.Aside().Whole($"  weightswarm network join {left.Invite}");
        return ExitCode.Ok;
    }
}
