using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>The technical details that <c>status --wide</c> adds.</summary>
internal static class NodeDetailsPrinter
{
    public static void Write(TextOutput text, StatusReply reply)
    {
        var now = text.Now;
        text.Field("Node", reply.NodeId);
        if (reply.NodeName.Length > 0) text.Field("Name", reply.NodeName);
        text.Field("Daemon", $"version {reply.Version}, started {DisplayFormatter.FormatAge(reply.StartedMs, now)}");
        text.Field("State in", reply.StateFolder);
        text.Field("Listens on",
            $"{string.Join(" and ", reply.ListenAddresses)}: gossip {reply.Ports?.Gossip}, " +
            $"BitTorrent {reply.Ports?.Torrent}; " +
            (reply.Ports is { Http: 0 } ? "HTTP unavailable" : $"HTTP {reply.Ports?.Http} (local only)"));
        foreach (var endpoint in reply.Endpoints)
            text.Field("Seen at", endpoint.GossipPort > 0
                ? $"{endpoint.Ip}: gossip {endpoint.GossipPort}, BitTorrent {endpoint.TorrentPort}"
                : $"{endpoint.Ip}: not reachable by other nodes");
        if (reply.Reach is { } reach)
        {
            text.Field("DHT", $"{Plural.Format(reach.DhtNodes, "node")}, {reach.DhtFound} addresses found" +
                (reach.DhtMonthlyBytes > 0 ? $"; about {ByteSize.FormatCompact(reach.DhtMonthlyBytes)} a month" : ""));
            if (reach.Announced > 0) text.Field("Announced", FormatAnnouncements(reach));
            text.Field("Router", FormatPortMappings(reach));
        }
        NetworkReport.WriteText(text, reply.Network);
        text.Field("Holds", $"{Plural.Format(reply.SlicesHeld, "part")} of " +
            $"{Plural.Format(reply.ModelsHeld, "model")}, {ByteSize.FormatCompact(reply.BytesHeld)}; downloading " +
            $"{Plural.Format(reply.SlicesFetching, "part")}");
        if (reply.Audits is { } audits)
            text.Field("Audits", $"{audits.CopiesPassed} passed, {audits.CopiesFailed} failed " +
                "(recent audits of other nodes' copies)");
        if (reply.Limits is { } limits) text.Field("Limits", BandwidthLimitsReport.Format(limits, text.Clock));
        LastReadTimesReport.WriteText(text, reply.Reads, now);
        text.Line();
        DonationSummary.WriteText(text, reply.Donations);
    }

    // DHT nodes drop an announcement after 32 to 45 minutes.
    private static string FormatAnnouncements(ReachInfo reach) =>
        $"{Plural.Format(reach.Announced, "torrent")}, each once every " +
            $"{DurationFormatter.Format(TimeSpan.FromSeconds(reach.AnnounceS))}"
        + (reach.AnnounceS > 1900 ? ": not often enough to keep all of them listed in the DHT" : "");

    private static string FormatPortMappings(ReachInfo reach) => (reach.OutsidePort, reach.OutsideTorrentPort) switch
    {
        (0, 0) => "forwards no ports to this node (UPnP, NAT-PMP)",
        (var gossip, 0) => $"forwards port {gossip} to the gossip port",
        (0, var torrent) => $"forwards port {torrent} to BitTorrent, but no port for gossip",
        var (gossip, torrent) => $"forwards port {gossip} to the gossip port, and {torrent} to BitTorrent",
    };
}
