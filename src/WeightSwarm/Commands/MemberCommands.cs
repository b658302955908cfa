using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>The subcommands of <c>network</c> and <c>peers</c> that list, block and approve members.</summary>
internal static class MemberCommands
{
    private delegate AsyncUnaryCall<MembersReply> Change(DaemonConnection daemon, ChangeMembersRequest request);

    public static IEnumerable<Command> CreateForNetwork(CommandLine commandLine) =>
    [
        commandLine.BindCall(
            new Command("members", "List where each member is, and whether its copies count"),
            (daemon, _) => daemon.Client.MembersAsync(new(), daemon.Unary()), WriteText),
        .. CreatePair(
            commandLine, "block",
            "Make all nodes ignore a member's copies and proposals; deletes nothing (requires the founder's key)",
            "Remove the founder's block",
            (daemon, request) => daemon.Client.BlockMembersAsync(request, daemon.Unary())),
        .. CreatePair(
            commandLine, "approve", "Vouch for a member whose owner you know (founder and curators only)",
            "Withdraw your approval of a member",
            (daemon, request) => daemon.Client.ApproveMembersAsync(request, daemon.Unary())),
    ];

    public static IEnumerable<Command> CreateForPeers(CommandLine commandLine) => CreatePair(
        commandLine, "block", "Make this node ignore a member's copies and proposals; deletes nothing",
        "Remove this node's block", (daemon, request) => daemon.Client.BlockHereAsync(request, daemon.Unary()));

    private static Command[] CreatePair(
        CommandLine commandLine, string verb, string description, string undoDescription, Change change)
    {
        return [Bind(new Command(verb, description), undo: false), Bind(new($"un{verb}", undoDescription), undo: true)];

        Command Bind(Command command, bool undo)
        {
            var nodes = new Argument<string[]>("NODE")
            {
                Description = "Name, or 8 or more characters of the id, as listed by 'weightswarm network members'",
                Arity = ArgumentArity.OneOrMore,
            };
            command.Add(nodes);
            return commandLine.BindCall(
                command,
                (daemon, parsed) => change(daemon, new() { Nodes = { parsed.GetRequiredValue(nodes) }, Undo = undo }),
                WriteText);
        }
    }

    private static void WriteText(TextOutput text, MembersReply reply)
    {
        var table = new Table("NODE", "STANDING", "APPROVED", "LOCATION", "?EVIDENCE");
        foreach (var member in reply.Members)
            table.Add(
                text.FormatNode(member.NodeName, member.NodeId) + (member.Self ? " (this node)" : ""), member.Standing,
                member.Approved ? "yes" : "no", DisplayFormatter.OrDash(string.Join(',', member.Subnets)),
                member.Evidence);
        text.Table(text.IsTerminal ? table : table.WithColumn("NAME", [.. reply.Members.Select(m => m.NodeName)]));
        text.Notes(reply.Notes);
    }
}
