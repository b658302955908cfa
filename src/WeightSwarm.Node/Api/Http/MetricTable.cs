using System.Collections.Immutable;

namespace WeightSwarm.Node.Api.Http;

/// <summary>Every metric that there is. The manual has a row for each, and no name ever changes.</summary>
internal static class MetricTable
{
    /// <summary>Of the node.</summary>
    public static readonly Metric
        BuildInfo = new("weightswarm_build_info", "always 1", "the version that runs") { Label = "version" },
        NeedOwner = new("weightswarm_things_need_owner", "count",
            "what `weightswarm doctor` says needs you; absent in the first minute"),
        Troubles = new("weightswarm_troubles", "count",
            "what is wrong now; absent when nothing is")
        { Label = "name, gravity" },
        Paused = new("weightswarm_paused", "0 or 1", "whether nothing is sent, fetched or checked now");

    /// <summary>Of the models of the network.</summary>
    public static readonly Metric
        Models = new("weightswarm_models", "count", "models of the network, by their risk") { Label = "risk" },
        FewestCopies = new("weightswarm_fewest_copies", "copies",
            "copies of the model that is worst off, by its worst part"),
        Nodes = new("weightswarm_nodes", "count", "other nodes of the network, online or absent") { Label = "state" },
        Peers = new("weightswarm_peers", "count", "nodes that this one is connected with");

    /// <summary>Of the disks.</summary>
    public static readonly Metric
        Given = new("weightswarm_disk_pledged_bytes", "bytes", "disk space that you give"),
        Used = new("weightswarm_disk_used_bytes", "bytes", "how much of it is used"),
        Free = new("weightswarm_disk_free_bytes", "bytes",
            "what the donations can still take, beside what stays free for you"),
        Held = new("weightswarm_slices_held", "count", "parts of models that this node keeps"),
        Fetching = new("weightswarm_slices_fetching", "count", "parts of models that are on their way"),
        LastCheck = new("weightswarm_last_check_timestamp_seconds", "Unix time",
            "when a check last found a part right; 0: never yet"),
        OldestCheck = new("weightswarm_oldest_check_timestamp_seconds", "Unix time",
            "when the part that waits longest was checked");

    /// <summary>Since the daemon's start.</summary>
    public static readonly Metric
        Received = new("weightswarm_torrent_received_bytes_total", "bytes", "received over BitTorrent, waste included"),
        Sent = new("weightswarm_torrent_sent_bytes_total", "bytes", "sent over BitTorrent"),
        ProofRead = new("weightswarm_proof_read_bytes_total", "bytes",
            "read from the disk to prove to other nodes what is kept");

    /// <summary>In the order of the page.</summary>
    public static ImmutableArray<Metric> All { get; } =
    [
        BuildInfo, NeedOwner, Troubles, Paused,
        Models, FewestCopies, Nodes, Peers,
        Given, Used, Free, Held, Fetching, LastCheck, OldestCheck,
        Received, Sent, ProofRead,
    ];
}
