using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>The subcommands of <c>network</c> and <c>peers</c> that list and manage members.</summary>
internal static class MemberCommands
{
    private delegate AsyncUnaryCall<MembersReply> Change(DaemonConnection daemon, ChangeMembersRequest request);

    public static IEnumerable<Command> CreateForNetwork(CommandLine commandLine) =>
    [
        commandLine.Bind(
            new Command("members", "List the nodes, their locations and whether their copies count"), ListAsync),
        .. CreatePair(
            commandLine, "block",
            "Make all nodes ignore a node's copies and proposals; deletes nothing (requires the founder's key)",
            "Remove the founder's block",
            (daemon, request) => daemon.Client.BlockMembersAsync(request, daemon.Unary())),
        .. CreatePair(
            commandLine, "approve", "Vouch for a node whose owner you know (founder and curators only)",
            "Withdraw your approval of a node",
            (daemon, request) => daemon.Client.ApproveMembersAsync(request, daemon.Unary())),
        Bind(
            commandLine,
            new Command("separate", "Count nodes that no longer share a home with this one as another location"),
            (daemon, request) => daemon.Client.SeparateMembersAsync(request, daemon.Unary()), undo: false),
    ];

    public static IEnumerable<Command> CreateForPeers(CommandLine commandLine) => CreatePair(
        commandLine, "block", "Make this node ignore a node's copies and proposals; deletes nothing",
        "Remove this node's block", (daemon, request) => daemon.Client.BlockHereAsync(request, daemon.Unary()));

    private static Command[] CreatePair(
        CommandLine commandLine, string verb, string description, string undoDescription, Change change) =>
    [
        Bind(commandLine, new Command(verb, description), change, undo: false),
        Bind(commandLine, new Command($"un{verb}", undoDescription), change, undo: true),
    ];

    private static Command Bind(CommandLine commandLine, Command command, Change change, bool undo)
    {
        var nodes = Syntax.Arguments(
            "NODE", "Name, or 8 or more characters of the id, as listed by 'weightswarm network members'");
        command.Add(nodes);
        return commandLine.BindCall(
            command,
            (daemon, parsed) => change(daemon, new() { Nodes = { parsed.GetRequiredValue(nodes) }, Undo = undo }),
            (text, reply) => WriteText(text, reply, []));
    }

    private static async Task<ExitCode> ListAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.MembersAsync(new(), daemon.Unary());
        // Scripts rely on the piped columns, so only a terminal also shows who is online.
        var peers = session.Terminal.OutIsTerminal && !session.Json
            ? await daemon.Client.PeersAsync(new(), daemon.Unary()) : new();
        if (!session.Terminal.OutIsTerminal && !session.Json)
        {
            foreach (var note in reply.Notes) session.PrintMessage(note);
            reply.Notes.Clear();
        }
        return session.Print(reply, text => WriteText(text, reply, peers.Peers.ToDictionary(peer => peer.NodeId)));
    }

    private static void WriteText(TextOutput text, MembersReply reply, Dictionary<string, PeerInfo> peers)
    {
        var table = new Table("NODE", text.IsTerminal ? "COPIES" : "STANDING", "APPROVED", "LOCATION", "+EVIDENCE");
        foreach (var member in reply.Members)
            table.Add(
                text.FormatNode(member.NodeName, member.NodeId) + (member.Self ? " (this node)" : ""), member.Standing,
                member.Approved ? "yes" : "no", DisplayFormatter.OrDash(string.Join(',', member.Subnets)),
                member.Evidence);
        text.Table(text.IsTerminal
            ? table.WithColumn("SEEN", [.. reply.Members.Select(FormatSeen)])
            : table.WithColumn("NAME", [.. reply.Members.Select(member => member.NodeName)]));
        text.Notes(reply.Notes);

        string FormatSeen(MemberInfo member) =>
            peers.TryGetValue(member.NodeId, out var peer) ? PeersCommand.FormatLiveness(peer)
            : member.Left ? "has left" : "";
    }
}
