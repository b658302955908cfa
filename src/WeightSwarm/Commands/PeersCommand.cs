using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>peers</c>: lists the known peers and bans.</summary>
internal static class PeersCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("peers", "List the other nodes in the network, or block one");
        foreach (var block in MemberCommands.CreateForPeers(commandLine)) command.Add(block);
        return commandLine.Bind(command, ListAsync);
    }

    private static async Task<ExitCode> ListAsync(CliSession session)
    {
        var reply = await session.CallAsync(daemon => daemon.Client.PeersAsync(new(), daemon.Unary()));
        session.Print(reply, text => WriteText(text, reply));
        if (reply.Peers.Count(
            peer => peer is { Standing.Length: > 0 } && peer.GetStanding() is not < ReportedStanding.Unconfirmed)
            is > 0 and var count)
            session.PrintHint($"Copies on {Plural.Format(count, "node")} do not count: weightswarm network members");
        return ExitCode.Ok;
    }

    private static void WriteText(TextOutput text, PeersReply reply)
    {
        if (reply.Peers.Count == 0) text.Line("No other nodes are known yet. To invite one: `weightswarm invite`");
        else text.Table(BuildTable(text, reply));
        WriteBans(text, reply);
    }

    private static Table BuildTable(TextOutput text, PeersReply reply)
    {
        var table = new Table(
            "NODE", "SEEN", text.IsTerminal ? ">DONATED" : ">GIVES", "?>FREE", "+>PARTS", "?ADDRESS", "+LINK",
            "+>DELAY", "+>SCORE", "?VERSION");
        foreach (var peer in reply.Peers)
            table.Add(
                text.FormatNode(peer.NodeName, peer.NodeId), FormatLiveness(peer),
                ByteSize.FormatCompact(peer.DonatedBytes),
                ByteSize.FormatCompact(peer.FreeBytes), TableCell.FromNumber(peer.SlicesHeld),
                DisplayFormatter.OrDash(peer.Address),
                FormatLink(peer), peer.Connected
                    ? $"{peer.RttMs} ms" : "-", FormatNumber(peer.Score), DisplayFormatter.OrDash(peer.Version));
        if (!text.IsTerminal) table = table.WithColumn("NAME", [.. reply.Peers.Select(peer => peer.NodeName)]);
        else if (!reply.Peers.Any(peer => peer.GetStanding() > ReportedStanding.Counted)) return table;
        return table.WithColumn(
            text.IsTerminal ? "COPIES" : "STANDING", [.. reply.Peers.Select(peer => peer.Standing)]);
    }

    private static void WriteBans(TextOutput text, PeersReply reply)
    {
        if (reply.Bans.Count == 0) return;
        var table = new Table("REFUSED", "ADDRESS", ">FOR", ">TIMES", "WHY");
        foreach (var ban in reply.Bans)
            table.Add(
                DisplayFormatter.Abbreviate(ban.NodeId), ban.Address,
                DurationFormatter.Format(TimeSpan.FromSeconds(ban.SecondsLeft)), TableCell.FromNumber(ban.Times),
                ban.Reason);
        text.Line();
        text.Table(table);
    }

    private static string FormatNumber(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string FormatLink(PeerInfo peer) =>
        peer.Neighbour ? "neighbour" : peer.Relayed ? "relayed" : peer.Connected ? "connected" : "-";

    public static string FormatLiveness(PeerInfo peer) => peer.Liveness == "online"
        ? peer.Liveness
        : $"{peer.Liveness}, {DurationFormatter.Format(TimeSpan.FromSeconds(peer.AbsentS))}";
}
