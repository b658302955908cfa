using System.Globalization;
using System.Net;
using System.Text;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Converts options to libtorrent settings, one name=value per line.</summary>
internal static class LibtorrentSettingsBuilder
{
    private const int MinDiskThreads = 2, MaxDhtBytesPerSecond = 32_000, MaxConnectionSlack = 10;

    // libtorrent spreads this interval over the loaded torrents. It converts it to milliseconds in an int, so anything
    // over 24 days overflows, and it then announces every millisecond.
    private const int NeverSeconds = 20 * 24 * 3600;

    public static string FromOptions(TorrentEngineOptions options, BoundNetworkInterface? bound = null)
    {
        var text = new StringBuilder();
        AddDisk(text, options);
        AddPeers(text, options);
        AddNetwork(text, options);
        if (options.PrivateDht && !options.UsesInternet)
            AddPrivateDht(text);
        // If a name appears twice, the last line wins.
        if (options.FindInterface is not null) text.Append(FormatBinding(options, bound));
        text.AppendJoin('\n', options.Settings);
        return text.ToString();
    }

    /// <summary>Formats the two rate limits, in bytes per second; 0 is unlimited.</summary>
    public static string FormatLimits(int upload, int download) =>
        FormattableString.Invariant($"upload_rate_limit={upload}\ndownload_rate_limit={download}\n");

    /// <summary>
    /// Formats the libtorrent settings that restrict traffic to one network interface. <paramref name="bound"/> is null
    /// while that interface is down. Binding the listen sockets also covers the DHT, uTP and trackers, which send from
    /// those sockets.
    /// </summary>
    public static string FormatBinding(TorrentEngineOptions options, BoundNetworkInterface? bound)
    {
        var port = options.Listen.Port;
        // Given an address, libtorrent picks the first interface whose subnet contains it, which may be another one.
        var outside = bound is null ? []
            : bound is { OverlapsAnother: true, IsLoopback: false }
                ? [FormattableString.Invariant($"{bound.Name}:{port}")]
            : bound.Addresses.Select(address => $"{new IPEndPoint(address, port)}");
        var text = new StringBuilder();
        // The suffix "l" keeps the DHT, port mapping and remote trackers off the loopback socket.
        Add(text, "listen_interfaces", string.Join(',', outside.Prepend($"{options.Listen}l")));
        // The NAT-PMP socket is bound only to the address, so its packets would take any remaining route.
        Add(text, "enable_natpmp", MapsPorts(options) && bound is { HasBypass: false });
        return text.Append(FormatDhtBootstrap(bound is null ? "" : GetBootstrapNodes(options))).ToString();
    }

    public static string FormatOutgoingUtp(bool enabled) => $"enable_outgoing_utp={(enabled ? 1 : 0)}\n";

    // Policy 0 is "forced" and 1 "enabled". Level 2 is RC4 for the whole stream; 3 also allows the handshake alone.
    public static string FormatEncryption(bool isRequired) => isRequired
        ? "in_enc_policy=0\nout_enc_policy=0\nallowed_enc_level=2\n"
        : "in_enc_policy=1\nout_enc_policy=1\nallowed_enc_level=3\n";

    // libtorrent divides by this value.
    public static string FormatDhtUpload(long bytesPerSecond) =>
        FormattableString.Invariant($"dht_upload_rate_limit={Math.Clamp(bytesPerSecond, 1, MaxDhtBytesPerSecond)}\n");

    public static string FormatDhtBootstrap(string nodes) => $"dht_bootstrap_nodes={nodes}\n";

    /// <summary>
    /// Returns the DHT bootstrap nodes as comma-separated HOST:PORT; empty if the public DHT is not used.
    /// </summary>
    public static string GetBootstrapNodes(TorrentEngineOptions options) =>
        !options.UsesInternet || !options.UsesDht ? ""
        : string.Join(',', options.DhtNodes.Count > 0 ? options.DhtNodes : TorrentEngineOptions.StandardDhtNodes);

    // The values were chosen with `tests/bench engine`. With models of
    // several GiB the kernel blocks writers, and spare threads keep reading and hashing going.
    private static void AddDisk(StringBuilder text, TorrentEngineOptions options)
    {
        // libtorrent wakes all threads for each job, and they wait for each other to write to a file.
        var threads = options.DiskThreads > 0
            ? options.DiskThreads : Math.Max(MinDiskThreads, Environment.ProcessorCount);
        // A thread keeps its file open even after the pool has evicted it. One file is left for the hashing thread.
        Add(text, "aio_threads", Math.Min(threads, options.MaxOpenFiles - 1));
        Add(text, "hashing_threads", 1);
        // Use plain reads and writes, never memory-mapped files, so that a full volume or a truncated file is an
        // ordinary error. With mapped files it is SIGBUS, for which libtorrent would replace the runtime's signal
        // handlers.
        Add(text, "mmap_file_size_cutoff", int.MaxValue);
        Add(text, "disk_write_mode", 0);
        Add(text, "max_queued_disk_bytes", 8 << 20);
        Add(text, "file_pool_size", options.MaxOpenFiles);
    }

    private static void AddPeers(StringBuilder text, TorrentEngineOptions options)
    {
        var localOnly = !options.UsesInternet;
        Add(text, "user_agent", $"WeightSwarm/{options.Version}");
        Add(text, "peer_fingerprint", FormatFingerprint(options.Version));
        Add(text, "allow_multiple_connections_per_ip", 1);
        Add(text, "no_connect_privileged_ports", 0);
        // libtorrent accepts this many connections beyond its limit, to replace less useful ones.
        var slack = Math.Min(MaxConnectionSlack, options.MaxConnections / 8);
        Add(text, "connections_slack", slack);
        Add(text, "connections_limit", options.MaxConnections - slack);
        // Serve every interested peer: the planner, not the choker, decides who gets what.
        Add(text, "unchoke_slots_limit", -1);
        // Seconds of data to request ahead from a peer. Friends cannot know which pieces the others have requested, so
        // with the default of 3 the first holder of a model sends more of them twice.
        Add(text, "request_queue_time", 1);
        Add(text, "connection_speed", localOnly ? 500 : 50);
        Add(text, "smooth_connects", 0);
        // Peers are connected once per tick, and half a second is too long for local peers.
        Add(text, "tick_interval", localOnly ? 100 : 500);
        Add(text, "torrent_connect_boost", 255);
        Add(text, "min_reconnect_time", localOnly ? 1 : 30);
        Add(text, "max_failcount", localOnly ? 1000 : 10);
        Add(text, "peer_connect_timeout", localOnly ? 3 : 15);
        Add(text, "peer_turnover", 0);
        Add(text, "alert_queue_size", 200_000);
        AddWebSeeds(text);
    }

    // A web seed is the daemon's own server on loopback. It holds a request open while the origin is slow, and closes
    // the connection when the request should be retried. It does the backing off, so the engine need not wait.
    private static void AddWebSeeds(StringBuilder text)
    {
        Add(text, "urlseed_timeout", 120);
        Add(text, "urlseed_wait_retry", 1);
        Add(text, "max_web_seed_connections", 8);
    }

    private static void AddNetwork(StringBuilder text, TorrentEngineOptions options)
    {
        var internet = options.UsesInternet;
        Add(text, "listen_interfaces", FormatInterfaces(options.Listen));
        // Fail if the port is in use, rather than listen on another one.
        Add(text, "max_retry_port_bind", 0);
        Add(text, "listen_system_port_fallback", 0);
        Add(text, "enable_dht", options.UsesDht && (internet || options.PrivateDht));
        Add(text, "dht_read_only", options.IsTemporary);
        Add(text, "enable_lsd", internet && options.UsesLocalDiscovery);
        Add(text, "enable_upnp", MapsPorts(options));
        Add(text, "enable_natpmp", MapsPorts(options));
        // uTP stalls with loopback's large packets.
        Add(text, "enable_outgoing_utp", OutgoingUtpToggle.IsOnAtStart(options));
        Add(text, "enable_incoming_utp", internet);
        // The queueing delay at which uTP yields. The default of 100 ms takes a distant round trip close to 200 ms.
        Add(text, "utp_target_delay", 50);
        // The percentage of its window that uTP keeps after a loss. With the default of 50, random loss on a long path
        // leaves most of the line idle.
        Add(text, "utp_loss_multiplier", 80);
        Add(text, "mixed_mode_algorithm", 0);
        if (options.LeavesAnnouncingToCaller) Add(text, "dht_announce_interval", NeverSeconds);
        // A client on the LAN announces itself when it starts, so it does not wait for this. The default is 5 minutes.
        if (options.LeavesAnnouncingToCaller) Add(text, "local_service_announce_interval", 3600);
        text.Append(FormatDhtUpload(MaxDhtBytesPerSecond));
        text.Append(FormatDhtBootstrap(GetBootstrapNodes(options)));
    }

    private static bool MapsPorts(TorrentEngineOptions options) => options.UsesInternet && !options.IsTemporary;

    // By default libtorrent restricts DHT nodes from the same subnet, distrusts unverified ids and limits its rate.
    private static void AddPrivateDht(StringBuilder text)
    {
        Add(text, "dht_restrict_routing_ips", 0);
        Add(text, "dht_restrict_search_ips", 0);
        Add(text, "dht_ignore_dark_internet", 0);
        Add(text, "dht_prefer_verified_node_ids", 0);
        Add(text, "dht_block_ratelimit", 1_000_000);
        Add(text, "dht_upload_rate_limit", 1_000_000);
    }

    // libtorrent's IPv6 sockets are IPv6-only, so listening on all addresses needs both families.
    private static string FormatInterfaces(IPEndPoint listen) =>
        listen.Address.Equals(IPAddress.IPv6Any) ? $"{IPAddress.Any}:{listen.Port},{listen}" : $"{listen}";

    // Azureus style: -WS, then a digit each for major, minor and patch, then 0.
    private static string FormatFingerprint(string version)
    {
        var parts = version.Split('.', '-', '+');
        var digits = new StringBuilder("-WS");
        for (var i = 0; i < 3; i++)
            digits.Append(i < parts.Length && int.TryParse(parts[i], out var part) ? Math.Clamp(part, 0, 9) : 0);
        return digits.Append("0-").ToString();
    }

    private static void Add(StringBuilder text, string name, bool value) => Add(text, name, value ? 1 : 0);

    private static void Add(StringBuilder text, string name, int value) =>
        Add(text, name, value.ToString(CultureInfo.InvariantCulture));

    private static void Add(StringBuilder text, string name, string value) =>
        text.Append(name).Append('=').Append(value).Append('\n');
}
