namespace WeightSwarm.Web.Http;

/// <summary>
/// Defines a Prometheus metric. Counter names end with <c>_total</c>. <c>Meaning</c> is a short description for the
/// docs and the metric's help text.
/// </summary>
internal sealed record MetricDefinition(string Name, string Unit, string Meaning)
{
    /// <summary>The label names, separated by ", "; empty if the metric has a single value.</summary>
    public string Label { get; init; } = "";

    public string Type => Name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";
}

/// <summary>Defines all Prometheus metrics. Each is documented in the manual, and their names never change.</summary>
internal static class MetricDefinitions
{
    public static readonly MetricDefinition
        BuildInfo = new("weightswarm_build_info", "always 1", "the running version") { Label = "version" },
        NeedAttention = new("weightswarm_things_need_owner", "count",
            "problems that need attention; omitted in the first minute after startup"),
        Diagnostics = new("weightswarm_troubles", "count",
            "number of current problems; omitted if there are none")
        { Label = "name, gravity" },
        Deferred = new("weightswarm_troubles_deferred", "count", "current problems that need no alert yet")
        { Label = "name, gravity" },
        LastCopies = new("weightswarm_last_copy_models", "count", "models that need an alert: one copy or none"),
        Paused = new("weightswarm_paused", "0 or 1", "whether transfers and verification are paused");

    public static readonly MetricDefinition
        Models = new("weightswarm_models", "count", "models in the network, by risk level") { Label = "risk" },
        MinCopies = new("weightswarm_fewest_copies", "copies",
            "lowest copy count of any part, except of arriving models"),
        MinOnlineCopies = new("weightswarm_fewest_online_copies", "copies",
            "lowest count of online copies of any part, except of arriving models"),
        Nodes = new("weightswarm_nodes", "count", "other nodes in the network, online or absent") { Label = "state" },
        Peers = new("weightswarm_peers", "count", "nodes connected to this one");

    public static readonly MetricDefinition
        Donated = new("weightswarm_disk_pledged_bytes", "bytes", "donated disk space"),
        Used = new("weightswarm_disk_used_bytes", "bytes", "donated space in use"),
        Free = new("weightswarm_disk_free_bytes", "bytes",
            "donated space still available, excluding the disk space that you keep free"),
        Held = new("weightswarm_slices_held", "count", "model parts stored on this node"),
        Fetching = new("weightswarm_slices_fetching", "count", "model parts being downloaded"),
        LastCheck = new("weightswarm_last_check_timestamp_seconds", "Unix time",
            "when any part last passed a hash check; 0 if never"),
        OldestCheck = new("weightswarm_oldest_check_timestamp_seconds", "Unix time",
            "when the least recently checked part was last checked");

    /// <summary>Bytes transferred or read since the daemon started.</summary>
    public static readonly MetricDefinition
        Received = new(
            "weightswarm_torrent_received_bytes_total", "bytes", "received over BitTorrent, including wasted bytes"),
        Sent = new("weightswarm_torrent_sent_bytes_total", "bytes", "sent over BitTorrent"),
        ProofRead = new("weightswarm_proof_read_bytes_total", "bytes",
            "data read from disk to answer other nodes' audits");

    public static readonly MetricDefinition
        MonthTraffic = new("weightswarm_month_traffic_bytes", "bytes", "uploaded and downloaded this calendar month"),
        MonthOutsiders = new(
            "weightswarm_month_outsider_traffic_bytes", "bytes", "this month's traffic for people outside the network"),
        MonthCap = new("weightswarm_month_traffic_cap_bytes", "bytes", "the monthly traffic cap; 0 if there is none"),
        RelayOffered = new("weightswarm_relay_offered", "0 or 1", "whether this node relays for other nodes"),
        RelayCircuits = new("weightswarm_relay_circuits", "count", "connections being relayed"),
        RelayRate = new("weightswarm_relay_bytes_per_second", "bytes/s", "current rate of relayed data"),
        RelayLimit = new("weightswarm_relay_limit_bytes_per_second", "bytes/s",
            "rate limit for relayed data; 0 if unlimited"),
        RelayMonth = new("weightswarm_relay_month_bytes", "bytes", "data relayed this calendar month");

    public static readonly MetricDefinition
        FollowModels = new("weightswarm_follow_models", "count", "a follow rule's models, by state")
        { Label = "rule, state" },
        FollowQueued = new("weightswarm_follow_queued_bytes", "bytes", "size of a follow rule's queued models")
        { Label = "rule" },
        FollowIntake = new("weightswarm_follow_intake_bytes", "bytes", "added by a follow rule in the last 24 hours")
        { Label = "rule" },
        FollowCheck = new("weightswarm_follow_check_timestamp_seconds", "Unix time",
            "a follow rule's last successful check")
        { Label = "rule" };

    /// <summary>All metrics, in output order.</summary>
    public static ImmutableArray<MetricDefinition> All { get; } =
    [
        BuildInfo, NeedAttention, Diagnostics, Deferred, LastCopies, Paused,
        Models, MinCopies, MinOnlineCopies, Nodes, Peers,
        Donated, Used, Free, Held, Fetching, LastCheck, OldestCheck,
        Received, Sent, ProofRead,
        MonthTraffic, MonthOutsiders, MonthCap, RelayOffered, RelayCircuits, RelayRate, RelayLimit, RelayMonth,
        FollowModels, FollowQueued, FollowIntake, FollowCheck,
    ];
}
