using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>peers</c>: lists the known peers and bans.</summary>
internal static class PeersCommand
{
    public static Command Create(CommandLine commandLine) =>
        commandLine.Bind(new Command("peers", "List the other nodes in the network"), RunAsync);

    private static async Task<ExitCode> RunAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.PeersAsync(new PeersRequest(), daemon.Unary());
        session.Print("peers",
            json =>
            {
                json.WriteObjects("peers", reply.Peers, WritePeer);
                json.WriteObjects("bans", reply.Bans, WriteBan);
            },
            text => WriteText(text, reply));
        return ExitCode.Ok;
    }

    private static void WritePeer(Utf8JsonWriter json, PeerInfo peer)
    {
        json.WriteString("node_id", peer.NodeId);
        json.WriteOptional("address", peer.Address);
        json.WriteBoolean("neighbour", peer.Neighbour);
        json.WriteBoolean("relayed", peer.Relayed);
        json.WriteBoolean("connected", peer.Connected);
        json.WriteString("liveness", peer.Liveness);
        json.WriteNumber("absent_seconds", peer.AbsentS);
        json.WriteNumber("donated_bytes", peer.DonatedBytes);
        json.WriteNumber("free_bytes", peer.FreeBytes);
        json.WriteOptional("version", peer.Version);
        json.WriteNumber("slices_held", peer.SlicesHeld);
        json.WriteNumber("rtt_ms", peer.RttMs);
        json.WriteNumber("score", peer.Score);
        json.WriteOptional("operator", peer.Operator);
        json.WriteOptional("site", peer.Site);
        json.WriteOptional("asn", peer.Asn);
        json.WriteOptional("country", peer.Country);
    }

    private static void WriteBan(Utf8JsonWriter json, BanInfo ban)
    {
        json.WriteString("node_id", ban.NodeId);
        json.WriteString("address", ban.Address);
        json.WriteNumber("seconds_left", ban.SecondsLeft);
        json.WriteNumber("times", ban.Times);
        json.WriteString("reason", ban.Reason);
    }

    private static void WriteText(TextOutput text, PeersReply reply)
    {
        if (reply.Peers.Count == 0) text.Line("No peers are known yet. To invite one: `weightswarm invite`");
        else text.Table(BuildTable(reply));
        WriteBans(text, reply);
    }

    private static Table BuildTable(PeersReply reply)
    {
        var table = new Table(
            "NODE", "SEEN", ">GIVES", "?>FREE", "?>PARTS", "?ADDRESS", "?LINK", "?>DELAY", "?>SCORE", "?VERSION");
        foreach (var peer in reply.Peers)
            table.Add(
                DisplayFormatter.Abbreviate(peer.NodeId), FormatLiveness(peer),
                ByteSize.FormatCompact(peer.DonatedBytes),
                ByteSize.FormatCompact(peer.FreeBytes), TableCell.FromNumber(peer.SlicesHeld),
                DisplayFormatter.OrDash(peer.Address),
                FormatLink(peer), peer.Connected
                    ? $"{peer.RttMs} ms" : "-", FormatNumber(peer.Score), DisplayFormatter.OrDash(peer.Version));
        return table;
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

    private static string FormatLiveness(PeerInfo peer) => peer.Liveness == "online"
        ? peer.Liveness
        : $"{peer.Liveness}, {DurationFormatter.Format(TimeSpan.FromSeconds(peer.AbsentS))}";
}
