using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

internal static class StatusJsonFields
{
    public static void Write(Utf8JsonWriter json, StatusReply reply)
    {
        json.WriteString("node_id", reply.NodeId);
        json.WriteString("version", reply.Version);
        json.WriteString("state_folder", reply.StateFolder);
        json.WriteTime("started_at", reply.StartedMs);
        json.WriteString("listen", reply.Listen);
        json.WriteStrings("listen_addresses", reply.ListenAddresses);
        json.WriteStartObject("ports");
        json.WriteNumber("gossip", reply.Ports?.Gossip ?? 0);
        json.WriteNumber("torrent", reply.Ports?.Torrent ?? 0);
        json.WriteNumber("http", reply.Ports?.Http ?? 0);
        json.WriteEndObject();
        json.WriteObjects("endpoints", reply.Endpoints, WriteEndpoint);
        json.WriteObject("reach", reply.Reach, WriteReach);
        NetworkReport.WriteFields(json, reply.Network);
        DonatedFolderReport.WriteFields(json, reply.Donations);
        json.WriteNumber("nodes_known", reply.NodesKnown);
        json.WriteNumber("nodes_online", reply.NodesOnline);
        if (reply.Reach is { UnreachableHolders.Count: > 0 } reach)
            json.WriteStrings("unreachable_holders", reach.UnreachableHolders);
        if (reply.Unlisted.Count > 0) json.WriteObjects("unlisted", reply.Unlisted, ModelJsonFields.Write);
        json.WriteNumber("models_held", reply.ModelsHeld);
        json.WriteNumber("slices_held", reply.SlicesHeld);
        json.WriteNumber("bytes_held", reply.BytesHeld);
        json.WriteNumber("slices_fetching", reply.SlicesFetching);
        WriteAudits(json, reply.Audits);
        BandwidthLimitsReport.WriteInForce(json, "limits", reply.Limits);
        PauseReport.WriteFields(json, reply.Paused);
        LastReadTimesReport.WriteFields(json, reply.Reads);
        json.WriteStrings("warnings", reply.Warnings);
        DiagnosticReport.WriteFields(json, reply.Troubles);
        json.WriteNumber("models_only_here", reply.ModelsOnlyHere);
        json.WriteNumber("models_last_copies", reply.ModelsLastCopies);
        WriteTransfers(json, reply);
    }

    private static void WriteTransfers(Utf8JsonWriter json, StatusReply reply)
    {
        json.WriteStartObject("traffic");
        json.WriteNumber("up_bytes_per_second", reply.Traffic?.Up ?? 0);
        json.WriteNumber("down_bytes_per_second", reply.Traffic?.Down ?? 0);
        json.WriteEndObject();
        if (reply.Traffic?.Relay is { } relay) WriteRelay(json, relay);
        json.WriteObjects("fetches", reply.Fetches, (item, fetch) =>
        {
            item.WriteString("name", fetch.Name);
            item.WriteString("revision", fetch.Revision);
            item.WriteNumber("bytes", fetch.Bytes);
            item.WriteNumber("bytes_done", fetch.BytesDone);
            item.WriteTime("expected_at", fetch.ExpectedMs);
            item.WriteOptional("waits_for", fetch.WaitsFor);
        });
    }

    private static void WriteRelay(Utf8JsonWriter json, RelayInfo relay)
    {
        json.WriteStartObject("relay");
        json.WriteBoolean("offered", relay.Offered);
        json.WriteNumber("circuits", relay.Circuits);
        json.WriteNumber("bytes_per_second", relay.Rate);
        json.WriteNumber("limit_bytes_per_second", relay.RateLimit);
        json.WriteNumber("month_bytes", relay.MonthBytes);
        json.WriteEndObject();
    }

    private static void WriteAudits(Utf8JsonWriter json, AuditInfo? audits)
    {
        json.WriteStartObject("audits");
        json.WriteNumber("copies_passed", audits?.CopiesPassed ?? 0);
        json.WriteNumber("copies_failed", audits?.CopiesFailed ?? 0);
        json.WriteNumber("nodes_failed", audits?.NodesFailed ?? 0);
        json.WriteNumber("leaves_asked", audits?.LeavesAsked ?? 0);
        json.WriteNumber("copies_in_time", audits?.CopiesInTime ?? 0);
        json.WriteNumber("copies_slow", audits?.CopiesSlow ?? 0);
        json.WriteNumber("claims_asked", audits?.ClaimsAsked ?? 0);
        json.WriteNumber("claims_shown", audits?.ClaimsShown ?? 0);
        json.WriteEndObject();
    }

    private static void WriteEndpoint(Utf8JsonWriter json, EndpointInfo endpoint)
    {
        json.WriteString("ip", endpoint.Ip);
        json.WriteNumber("gossip_port", endpoint.GossipPort);
        json.WriteNumber("torrent_port", endpoint.TorrentPort);
    }

    private static void WriteReach(Utf8JsonWriter json, ReachInfo reach)
    {
        json.WriteNumber("dht_nodes", reach.DhtNodes);
        json.WriteNumber("dht_found", reach.DhtFound);
        json.WriteNumber("outside_port", reach.OutsidePort);
        json.WriteNumber("outside_torrent_port", reach.OutsideTorrentPort);
        json.WriteNumber("torrents_announced", reach.Announced);
        json.WriteNumber("announce_seconds", reach.AnnounceS);
    }
}
