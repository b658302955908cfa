using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// Defines every daemon setting. Parsing of the file, variables and options, their error messages, the sample file and
/// the documentation page all derive from this table.
/// </summary>
public static class SettingTable
{
    /// <summary>The listen address or interface for gossip and BitTorrent.</summary>
    public static Setting Listen { get; } = new(
        "network.listen", SettingValueType.AddressOrInterface, "::",
        "Listen address for gossip and BitTorrent; '::' means all IPv4 and IPv6 addresses, and '0.0.0.0' all IPv4 " +
        "addresses; with a loopback address no traffic leaves this machine; with another address or an interface " +
        "name, such as a VPN's, all traffic uses that interface and stops while it is down")
    {
        Variable = "WEIGHTSWARM_LISTEN",
        Flag = "--listen",
    };

    /// <summary>TCP port for gossip.</summary>
    public static Setting GossipPort { get; } = CreatePortSetting(
        "gossip", DaemonOptions.DefaultGossipPort, "TCP port for gossip; 0 picks a free port");

    /// <summary>TCP and UDP port for BitTorrent.</summary>
    public static Setting TorrentPort { get; } = CreatePortSetting(
        "torrent", DaemonOptions.DefaultTorrentPort, "TCP and UDP port for BitTorrent; 0 picks a free port");

    /// <summary>The host name or address at which other nodes reach this one.</summary>
    public static Setting AnnounceHost { get; } = new(
        "network.announce-host", SettingValueType.Host, "",
        "DNS name or IP address at which other nodes reach this one; detected if not set")
    {
        Variable = "WEIGHTSWARM_ANNOUNCE_HOST",
        Flag = "--announce-host",
        Example = "nas.example.org",
    };

    /// <summary>The outside port that is forwarded to <see cref="GossipPort"/>.</summary>
    public static Setting AnnounceGossipPort { get; } = CreateAnnouncedPortSetting("gossip", "gossip", "16890");

    /// <summary>The outside port that is forwarded to <see cref="TorrentPort"/>.</summary>
    public static Setting AnnounceTorrentPort { get; } = CreateAnnouncedPortSetting("torrent", "BitTorrent", "16891");

    /// <summary>TCP port of the local HTTP server.</summary>
    public static Setting HttpPort { get; } = CreatePortSetting(
        "http", DaemonOptions.DefaultHttpPort,
        "TCP port for the dashboard, metrics and model downloads, on 127.0.0.1 only; 0 picks a free port");

    /// <summary>TCP port that serves models to the LAN.</summary>
    public static Setting LanPort { get; } = new(
        "network.lan-port", SettingValueType.Port, "",
        "TCP port that serves models to other machines on the local network; disabled if not set")
    {
        Variable = "WEIGHTSWARM_LAN_PORT",
        Flag = "--lan-port",
        Example = "6893",
    };

    /// <summary>TCP port of the public gateway.</summary>
    public static Setting GatewayPort { get; } = new(
        "network.gateway-port", SettingValueType.Port, "0",
        "TCP port on which anyone can download a public network's models over HTTP; 0 turns it off")
    {
        Variable = "WEIGHTSWARM_GATEWAY_PORT",
        Flag = "--gateway-port",
    };

    /// <summary>Whether a node in a private network refuses BitTorrent peers that are not members.</summary>
    public static Setting RefuseOutsiders { get; } = new(
        "network.refuse-outsiders", SettingValueType.Boolean, "true",
        "In a private network, send weights only to the addresses of its nodes; turn it off to use a torrent client " +
        "elsewhere")
    {
        Variable = "WEIGHTSWARM_REFUSE_OUTSIDERS",
        IsLive = true,
    };

    /// <summary>Whether models may be downloaded from URLs on this machine or at private addresses.</summary>
    public static Setting LocalOrigins { get; } = new(
        "network.local-origins", SettingValueType.Boolean, "false",
        "Also download models from URLs that point to this machine or to a private IP address")
    {
        Variable = "WEIGHTSWARM_LOCAL_ORIGINS",
        Flag = "--local-origins",
    };

    /// <summary>Whether this node checks that its models are still at their download origins.</summary>
    public static Setting WatchOrigins { get; } = new(
        "network.watch-origins", SettingValueType.Boolean, "true",
        "Check once a week whether the models on this node are still on the servers that they came from")
    {
        Variable = "WEIGHTSWARM_WATCH_ORIGINS",
        IsLive = true,
    };

    /// <summary>Whether anyone can find this node's public models by name.</summary>
    public static Setting Findable { get; } = new(
        "network.findable", SettingValueType.Boolean, "",
        "In a public network, let anyone search by name for this node's models from Hugging Face or another public " +
        "hub; if not set, on for a new node and off for one that was upgraded")
    {
        Variable = "WEIGHTSWARM_FINDABLE",
        IsLive = true,
        NewNodeDefault = "true",
        Example = "true",
    };

    /// <summary>DHT bootstrap nodes.</summary>
    public static Setting DhtNodes { get; } = new(
        "network.dht-nodes", SettingValueType.DhtNode, "",
        "DHT bootstrap nodes to use instead of the standard mainline ones")
    {
        Variable = "WEIGHTSWARM_DHT_NODES",
        Flag = "--dht-node",
        IsList = true,
        Example = "dht.example.org:6881",
    };

    /// <summary>The address and port at which the dashboard is served to other machines.</summary>
    public static Setting DashboardListen { get; } = new(
        "dashboard.listen", SettingValueType.ListenEndPoint, "",
        "Address and port on which other machines can open the dashboard and metrics after logging in; give " +
        "only a port to listen on all addresses; disabled if not set")
    {
        Variable = "WEIGHTSWARM_DASHBOARD_LISTEN",
        Flag = "--dashboard-listen",
        IsLive = true,
        Example = "0.0.0.0:6894",
    };

    /// <summary>The URL at which users reach <see cref="DashboardListen"/>.</summary>
    public static Setting DashboardUrl { get; } = new(
        "dashboard.url", SettingValueType.SiteUrl, "",
        "Address at which you open the dashboard, if it is behind a reverse proxy or in a container; detected if not " +
        "set")
    {
        Variable = "WEIGHTSWARM_DASHBOARD_URL",
        IsLive = true,
        Example = "https://swarm.example.org",
    };

    /// <summary>Additional host names that the remote dashboard accepts.</summary>
    public static Setting DashboardHosts { get; } = new(
        "dashboard.hosts", SettingValueType.Host, "",
        "Extra host names for the dashboard; it always accepts the host in its URL, IP addresses and local names " +
        "such as nas.local")
    {
        Variable = "WEIGHTSWARM_DASHBOARD_HOSTS",
        IsList = true,
        IsLive = true,
        Example = "nas.example.org",
    };

    /// <summary>The reverse proxies whose forwarded headers the remote dashboard trusts.</summary>
    public static Setting DashboardProxies { get; } = new(
        "dashboard.proxies", SettingValueType.AddressRange, "",
        "Addresses or ranges of the reverse proxies whose X-Forwarded headers the dashboard trusts")
    {
        Variable = "WEIGHTSWARM_DASHBOARD_PROXIES",
        IsList = true,
        IsLive = true,
        Example = "127.0.0.1",
    };

    /// <summary>The file that contains the remote dashboard's password.</summary>
    public static Setting DashboardPasswordFile { get; } = new(
        "dashboard.password-file", SettingValueType.FilePath, "",
        "File that contains the dashboard's password, used instead of the one from 'weightswarm dashboard password'")
    {
        Variable = "WEIGHTSWARM_DASHBOARD_PASSWORD_FILE",
        IsLive = true,
        Example = "/run/secrets/dashboard-password",
    };

    /// <summary>The upload rate limit.</summary>
    public static Setting Upload { get; } = new(
        "limits.upload", SettingValueType.Rate, "unlimited", "Maximum upload rate to other machines")
    {
        Variable = "WEIGHTSWARM_UPLOAD",
        Flag = "--upload",
        IsLive = true,
        Example = "5 MB/s",
    };

    /// <summary>The download rate limit.</summary>
    public static Setting Download { get; } = new(
        "limits.download", SettingValueType.Rate, "unlimited", "Maximum download rate from other machines")
    {
        Variable = "WEIGHTSWARM_DOWNLOAD",
        Flag = "--download",
        IsLive = true,
        Example = "20 MB/s",
    };

    /// <summary>The most traffic in a calendar month, in bytes.</summary>
    public static Setting MonthlyTraffic { get; } = new(
        "limits.monthly", SettingValueType.SizeCap, "",
        "Maximum traffic per calendar month, upload and download together; unlimited if not set")
    {
        Variable = "WEIGHTSWARM_MONTHLY",
        Flag = "--monthly",
        IsLive = true,
        Example = "1TB",
    };

    /// <summary>The most DHT traffic in a month, in bytes.</summary>
    public static Setting DhtTraffic { get; } = new(
        "limits.dht", SettingValueType.DhtCap, "",
        "Maximum DHT traffic per month, which decides how many models are announced; if not set, 20GB for a new " +
        "node and unlimited for one that was upgraded")
    {
        Variable = "WEIGHTSWARM_DHT_LIMIT",
        IsLive = true,
        NewNodeDefault = "20GB",
        Example = "20GB",
    };

    /// <summary>The time windows in which the rate limits of a schedule section apply.</summary>
    public static Setting ScheduleTimes { get; } = CreateScheduleSetting(
        "when", SettingValueType.Times, "mon-fri 08:00-18:00",
        "Local times at which this section's rates apply; the section may be repeated") with
    {
        IsList = true,
        IsRequired = true,
    };

    /// <summary>Overrides <see cref="Upload"/> during the scheduled times.</summary>
    public static Setting ScheduleUpload { get; } = CreateScheduleSetting(
        "upload", SettingValueType.Rate, "500 kB/s",
        "Maximum upload rate at the times given in 'when'; if not set, the usual limit applies");

    /// <summary>Overrides <see cref="Download"/> during the scheduled times.</summary>
    public static Setting ScheduleDownload { get; } = CreateScheduleSetting(
        "download", SettingValueType.Rate, "2 MB/s",
        "Maximum download rate at the times given in 'when'; if not set, the usual limit applies");

    /// <summary>Whether this node relays for members that cannot reach each other.</summary>
    public static Setting Relay { get; } = new(
        "relay.enabled", SettingValueType.Boolean, "true",
        "Relay traffic between nodes that cannot reach each other, if this node accepts incoming connections")
    {
        Variable = "WEIGHTSWARM_RELAY",
        IsLive = true,
    };

    /// <summary>The rate limit for relayed traffic.</summary>
    public static Setting RelayRate { get; } = new(
        "relay.rate", SettingValueType.Rate, "2 MB/s", "Maximum rate at which this node forwards data for others")
    {
        Variable = "WEIGHTSWARM_RELAY_RATE",
        Flag = "--relay-rate",
        IsLive = true,
    };

    /// <summary>The amount of disk space donated to the network in <see cref="DonationPath"/>.</summary>
    public static Setting DonationSize { get; } = new(
        "donations.size", SettingValueType.SizeOrShare, "",
        "Disk space to donate to the network, with one section per folder; 'weightswarm donate 0 PATH' ends a donation")
    {
        Variable = "WEIGHTSWARM_DONATE",
        Example = "500GB",
        IsRepeated = true,
        IsRequired = true,
        IsLive = true,
    };

    /// <summary>The folder in which disk space is donated to the network.</summary>
    public static Setting DonationPath { get; } = new(
        "donations.path", SettingValueType.Folder, "",
        "The donated folder, which must exist; defaults to 'donation' in the state folder")
    {
        Example = "/mnt/disk2/weightswarm",
        IsRepeated = true,
        IsLive = true,
    };

    /// <summary>Whether this node deletes the models that the founder withdraws, and withdrawn commits.</summary>
    public static Setting DeleteWithdrawn { get; } = new(
        "catalogue.delete-withdrawn", SettingValueType.Boolean, "false",
        "Delete models that the founder withdraws, and the files of withdrawn commits, even if they are the last copy")
    {
        Variable = "WEIGHTSWARM_DELETE_WITHDRAWN",
        IsLive = true,
    };

    /// <summary>Whether adding or mirroring a model also publishes its earlier commits.</summary>
    public static Setting EarlierCommits { get; } = new(
        "catalogue.earlier-commits", SettingValueType.Boolean, "false",
        "When you add a model, also publish its earlier commits that differ only in the model card, the licence or " +
        "small files such as config.json. That includes any text that the authors have removed from them")
    {
        Variable = "WEIGHTSWARM_EARLIER_COMMITS",
        IsLive = true,
    };

    /// <summary>Whether transfers and checks continue on battery power.</summary>
    public static Setting WorkOnBattery { get; } = new(
        "pause.work-on-battery", SettingValueType.Boolean, "false",
        "Keep uploading, downloading and verifying while this machine is on battery power")
    {
        Variable = "WEIGHTSWARM_WORK_ON_BATTERY",
        Flag = "--work-on-battery",
        IsLive = true,
    };

    /// <summary>Whether transfers and checks continue on a metered connection.</summary>
    public static Setting WorkOnMetered { get; } = new(
        "pause.work-on-metered", SettingValueType.Boolean, "false",
        "Keep uploading, downloading and verifying while NetworkManager reports a metered connection")
    {
        Variable = "WEIGHTSWARM_WORK_ON_METERED",
        Flag = "--work-on-metered",
        IsLive = true,
    };

    /// <summary>The proxy for requests to Hugging Face or the owner's mirror.</summary>
    public static Setting HubProxy { get; } = new(
        "hub.proxy", SettingValueType.Proxy, "",
        "Proxy for requests to Hugging Face or your mirror; HTTPS_PROXY in the shell where you add a model takes " +
        "precedence")
    {
        Variable = "WEIGHTSWARM_HUB_PROXY",
        Example = "http://proxy.example.org:3128",
    };

    /// <summary>The hosts that bypass <see cref="HubProxy"/>.</summary>
    public static Setting HubNoProxy { get; } = new(
        "hub.no-proxy", SettingValueType.HostPattern, "", "Hosts to reach without the proxy, written as in NO_PROXY")
    {
        Variable = "WEIGHTSWARM_HUB_NO_PROXY",
        IsList = true,
        Example = ".example.org",
    };

    /// <summary>The Hugging Face server to which requests for uncatalogued models go; unset to reject them.</summary>
    public static Setting HubFallback { get; } = new(
        "hub.fallback", SettingValueType.ServerUrl, "",
        "Hugging Face server or mirror to which this node forwards your programs' requests for models and files " +
        "that are not in the catalogue")
    {
        Variable = "WEIGHTSWARM_HUB_FALLBACK",
        IsLive = true,
        Example = "https://huggingface.co",
    };

    /// <summary>The only Hugging Face server or mirror from which the dashboard may add models.</summary>
    public static Setting DashboardHub { get; } = new(
        "dashboard.hub", SettingValueType.ServerUrl, "https://huggingface.co",
        "Hugging Face server or mirror from which the dashboard adds models")
    {
        Variable = "WEIGHTSWARM_DASHBOARD_HUB",
        IsLive = true,
    };

    /// <summary>The recipients of problem notifications.</summary>
    public static Setting NotifyTo { get; } = new(
        "notify.to", SettingValueType.Receiver, "",
        "Mail addresses, webhooks and programs to notify when something needs your attention, in addition to those " +
        "from 'weightswarm notify add'")
    {
        Variable = "WEIGHTSWARM_NOTIFY_TO",
        IsList = true,
        IsLive = true,
        Example = "alerts@example.org",
    };

    /// <summary>The webhooks that receive periodic heartbeats while the node is running.</summary>
    public static Setting NotifyAlive { get; } = new(
        "notify.alive", SettingValueType.Receiver, "",
        "Webhooks to call every five minutes while the node is running, so that an external monitor can detect when " +
        "it stops")
    {
        Variable = "WEIGHTSWARM_NOTIFY_ALIVE",
        IsList = true,
        IsLive = true,
        Example = "https://hc.example.org/ping/nas",
    };

    /// <summary>The port of the local mail server.</summary>
    public static Setting SmtpPort { get; } = new(
        "notify.smtp-port", SettingValueType.Port, "25", "Port of this machine's mail server, on 127.0.0.1")
    {
        Variable = "WEIGHTSWARM_NOTIFY_SMTP_PORT",
    };

    /// <summary>The sender address of notification mail.</summary>
    public static Setting MailFrom { get; } = new(
        "notify.mail-from", SettingValueType.MailAddress, "",
        "Sender address of notification mail, for mail servers that reject the default")
    {
        Variable = "WEIGHTSWARM_NOTIFY_MAIL_FROM",
        IsLive = true,
        Example = "nas@example.org",
    };

    /// <summary>The minimum log level.</summary>
    public static Setting LogLevel { get; } = new(
        "log.level", SettingValueType.Level, "information",
        "Log level: trace, debug, information, warning, error, critical or none")
    {
        Variable = "WEIGHTSWARM_LOG",
        Flag = "--log",
    };

    /// <summary>All settings, in the order of the sample file.</summary>
    public static ImmutableArray<Setting> All { get; } =
    [
        Listen, GossipPort, TorrentPort, AnnounceHost, AnnounceGossipPort, AnnounceTorrentPort,
        HttpPort, LanPort, GatewayPort, RefuseOutsiders, LocalOrigins, WatchOrigins, Findable, DhtNodes,
        DashboardListen, DashboardUrl, DashboardHosts, DashboardProxies, DashboardPasswordFile, DashboardHub,
        Upload, Download, MonthlyTraffic, DhtTraffic, ScheduleTimes, ScheduleUpload, ScheduleDownload,
        Relay, RelayRate,
        DonationSize, DonationPath,
        DeleteWithdrawn, EarlierCommits,
        WorkOnBattery, WorkOnMetered,
        HubProxy, HubNoProxy, HubFallback,
        NotifyTo, NotifyAlive, SmtpPort, MailFrom,
        LogLevel,
    ];

    private static Setting CreatePortSetting(string protocol, int defaultPort, string description) => new(
        $"network.{protocol}-port", SettingValueType.Port, defaultPort.ToString(CultureInfo.InvariantCulture),
        description)
    {
        Variable = $"WEIGHTSWARM_{protocol.ToUpperInvariant()}_PORT",
        Flag = $"--{protocol}-port",
    };

    private static Setting CreateAnnouncedPortSetting(string protocol, string title, string example) => new(
        $"network.announce-{protocol}-port", SettingValueType.OutsidePort, "",
        $"Outside port that your router forwards to the {title} port, if the two differ")
    {
        Variable = $"WEIGHTSWARM_ANNOUNCE_{protocol.ToUpperInvariant()}_PORT",
        Flag = $"--announce-{protocol}-port",
        Example = example,
    };

    private static Setting CreateScheduleSetting(
        string key, SettingValueType kind, string example, string description) =>
        new($"limits.schedule.{key}", kind, "", description)
        {
            Example = example,
            IsRepeated = true,
            IsLive = true,
        };
}
