using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Networks;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>network curator add|remove|list</c>: manages the nodes that may add to the catalogue.</summary>
internal static class CuratorCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var list = new Command("list", "List who may add models and how much each has added");
        commandLine.Bind(list, async (_, session) =>
            Print(session, await session.CallAsync(daemon => daemon.Client.ListCuratorsAsync(new(), daemon.Unary()))));
        return new Command("curator", "Manage who may add to the catalogue besides the founder")
        {
            CreateAdd(commandLine), CreateRemove(commandLine), list,
        };
    }

    private static Command CreateAdd(CommandLine commandLine)
    {
        var node = CreateNodeArgument();
        var scope = Syntax.TextOrEmpty(
            "--scope", "PREFIX", "Allow only models whose name starts with PREFIX, such as mistralai/ (default: all)");
        var budget = Syntax.Size(
            "--budget", "Maximum total size of the models that the curator adds, such as 2TB; the network makes no " +
            "copies of models over this limit (default: no limit)");
        var term = Syntax.Duration(
            "--for", "How long the node may add models, such as 365d; the models it added stay in the catalogue " +
            "after that time (default: no expiry)");
        var command = new Command(
            "add", "Let a node add models, or change its limits (requires the founder's key)")
        {
            node, scope, budget, term,
        };
        return commandLine.Bind(command, async (parsed, session) =>
        {
            var request = new AddCuratorRequest
            {
                Node = await ConfirmNameAsync(parsed.GetRequiredValue(node), session),
                Scope = parsed.GetValue(scope) ?? "",
                BudgetBytes = parsed.GetValue(budget),
                TermS = parsed.GetValue(term),
            };
            return Print(
                session, await session.CallAsync(daemon => daemon.Client.AddCuratorAsync(request, daemon.Unary())));
        });
    }

    /// <summary>On a terminal, has the founder confirm the id behind a name, which any stranger can choose.</summary>
    private static async Task<string> ConfirmNameAsync(string node, CliSession session)
    {
        if (!session.CanAsk) return node;
        var peers = (await session.CallAsync(daemon => daemon.Client.PeersAsync(new(), daemon.Unary()))).Peers;
        var isId = node.Length >= NodeId.MinPrefixLength
            && peers.Any(peer => peer.NodeId.StartsWith(node, StringComparison.OrdinalIgnoreCase));
        if (isId || peers.Where(peer => NodeName.Matches(node.Trim(), peer.NodeName)).ToList() is not [var named])
            return node;
        session.PrintHint("Anyone can choose any name, so compare the id with the node's owner.");
        return session.Confirm($"Make {NodeName.Format(named.NodeName, named.NodeId)} a curator?") ? named.NodeId
            : throw new CommandException(ErrorCode.NotConfirmed, "nothing was changed");
    }

    private static Command CreateRemove(CommandLine commandLine)
    {
        var node = CreateNodeArgument();
        var since = Syntax.Value<string>(
            "--since", "TIME",
            "Also remove the models that the curator added since TIME, such as 7d or 2027-03-01T12:00Z; use " +
            "this if its key was stolen (default: all stay in the catalogue, as if the founder had added them)");
        var command = new Command(
            "remove", "Revoke a curator's rights immediately (requires the founder's key)") { node, since };
        return commandLine.Bind(command, (parsed, session) => RemoveAsync(new RemoveCuratorRequest
        {
            Node = parsed.GetRequiredValue(node),
            SinceMs = CommonOptions.ParseTime(
                parsed.GetValue(since), session.Terminal.Clock, DateTimeStyles.AssumeUniversal),
        }, session));
    }

    private static Argument<string> CreateNodeArgument() =>
        Syntax.Argument("NODE", "Name, or 8 or more characters of the id, as listed by 'weightswarm network members'");

    private static async Task<ExitCode> RemoveAsync(RemoveCuratorRequest request, CliSession session)
    {
        var reply = await session.CallAsync(daemon => daemon.Client.RemoveCuratorAsync(request, daemon.Unary()));
        session.PrintMessage(NetworkChangeMessages.DescribeCuratorRemoval(reply));
        return Print(session, reply);
    }

    // Scripts read the table from standard output, so the notes go elsewhere.
    private static ExitCode Print(CliSession session, CuratorsReply reply)
    {
        foreach (var note in reply.Notes) session.PrintMessage(note);
        return session.Print(reply, text => WriteText(text, reply));
    }

    private static void WriteText(TextOutput text, CuratorsReply reply)
    {
        var table = new Table("CURATOR", "SCOPE", ">MODELS", ">SIZE", ">?BUDGET", ">?OVER IT", "UNTIL");
        foreach (var curator in reply.Curators)
            table.Add(
                text.FormatNode(curator.NodeName, curator.NodeId) + (curator.Founder ? " (founder)" : "")
                    + (curator.Self ? " (this node)" : ""),
                curator.Scope.Length == 0 ? "all" : curator.Scope + "*", TableCell.FromNumber(curator.Entries),
                ByteSize.FormatCompact(curator.Bytes), curator.BudgetBytes == 0
                    ? "-" : ByteSize.FormatCompact(curator.BudgetBytes),
                TableCell.FromNumber(curator.OverBudget), FormatExpiry(curator, text.Clock));
        text.Table(table);
    }

    private static string FormatExpiry(CuratorInfo curator, TimeProvider clock) =>
        curator.ExpiresMs == 0
            ? "-" : FriendlyTime.Format(curator.ExpiresMs, clock) + (curator.Expired ? " (over)" : "");
}
