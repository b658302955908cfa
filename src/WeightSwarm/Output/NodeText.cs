using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>What <c>status --wide</c> adds, for whoever looks after the node as a machine.</summary>
internal static class NodeText
{
    public static void Write(TextOutput text, StatusReply reply, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        text.Fact("Node", reply.NodeId);
        text.Fact("Daemon", $"version {reply.Version}, started {Words.Ago(reply.StartedMs, now)}");
        text.Fact("State in", reply.StateFolder);
        text.Fact("Listens on", $"{Listens(reply)}: other nodes {reply.Ports?.Gossip}, BitTorrent "
            + $"{reply.Ports?.Torrent}; this machine alone {reply.Ports?.Http}");
        foreach (var endpoint in reply.Endpoints)
            text.Fact("Seen at", endpoint.GossipPort > 0
                ? $"{endpoint.Ip}: other nodes {endpoint.GossipPort}, BitTorrent {endpoint.TorrentPort}"
                : $"{endpoint.Ip}: no other node can dial it there");
        if (reply.Reach is { } reach)
        {
            text.Fact("DHT", $"{Plural.Format(reach.DhtNodes, "node")}, {reach.DhtFound} addresses found");
            if (reach.Announced > 0) text.Fact("Announced", AnnouncedText(reach));
            text.Fact("Router", RouterText(reach));
        }
        NetworkReport.WriteText(text, reply.Network);
        text.Fact("Holds", $"{Plural.Format(reply.SlicesHeld, "part")} of {Plural.Format(reply.ModelsHeld, "model")}, "
            + $"{ByteSize.FormatCompact(reply.BytesHeld)}; {Plural.Format(reply.SlicesFetching, "part")} on the way");
        if (reply.Audits is { } audits)
            text.Fact("Checks", $"of copies on other nodes {audits.CopiesPassed} passed lately, "
                + $"{audits.CopiesFailed} failed, {audits.CopiesSlow} slow");
        if (reply.Limits is { } limits) text.Fact("Limits", LimitsReport.Text(limits, clock));
        ReadReport.WriteText(text, reply.Reads, now);
        text.Line();
        DonationReport.WriteText(text, reply.Donations);
    }

    // Nodes of the DHT forget an announcement after 32 to 45 minutes.
    private static string AnnouncedText(ReachInfo reach) =>
        $"{Plural.Format(reach.Announced, "torrent")}, each every " +
        $"{DurationText.Format(TimeSpan.FromSeconds(reach.AnnounceS))}"
        + (reach.AnnounceS > 1900 ? ": too seldom for all to be found in the DHT at all times" : "");

    private static string RouterText(ReachInfo reach) => (reach.OutsidePort, reach.OutsideTorrentPort) switch
    {
        (0, 0) => "maps no port to this node (UPnP, NAT-PMP)",
        (var gossip, 0) => $"leads its port {gossip} to the gossip port",
        (0, var torrent) => $"leads its port {torrent} to BitTorrent, and none to the gossip port",
        var (gossip, torrent) => $"leads its port {gossip} to the gossip port, and {torrent} to BitTorrent",
    };

    /// <summary>An older daemon names one address only.</summary>
    private static string Listens(StatusReply reply) =>
        reply.ListenAddresses.Count == 0 ? reply.Listen : string.Join(" and ", reply.ListenAddresses);
}
