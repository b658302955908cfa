using System.Collections.Immutable;
using System.Globalization;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// Every setting of the daemon. The file, the variables, the options, their errors, the sample file and the page of the
/// docs all come from here.
/// </summary>
public static class SettingTable
{
    /// <summary>Where gossip and BitTorrent listen.</summary>
    public static Setting Listen { get; } = new(
        "network.listen", SettingKind.Address, "::",
        "The address that gossip and BitTorrent listen on: :: is all of IPv4 and IPv6, 0.0.0.0 all of IPv4; on a "
        + "loopback address nothing leaves this machine")
    {
        Variable = "WEIGHTSWARM_LISTEN",
        Flag = "--listen",
    };

    /// <summary>TCP port of gossip.</summary>
    public static Setting GossipPort { get; } = Port(
        "gossip", DaemonOptions.DefaultGossipPort, "TCP port of gossip; 0: any free one");

    /// <summary>TCP and UDP port of BitTorrent.</summary>
    public static Setting TorrentPort { get; } = Port(
        "torrent", DaemonOptions.DefaultTorrentPort, "TCP and UDP port of BitTorrent; 0: any free one");

    /// <summary>TCP port of the local web.</summary>
    public static Setting HttpPort { get; } = Port(
        "http", DaemonOptions.DefaultHttpPort, "TCP port of the local web, on 127.0.0.1 only; 0: any free one");

    /// <summary>TCP port for other machines of the local network.</summary>
    public static Setting LanPort { get; } = new(
        "network.lan-port", SettingKind.Port, "",
        "TCP port under which other machines of the local network may load models; without it none may")
    {
        Variable = "WEIGHTSWARM_LAN_PORT",
        Flag = "--lan-port",
        Example = "6893",
    };

    /// <summary>Whether origins may be near.</summary>
    public static Setting LocalOrigins { get; } = new(
        "network.local-origins", SettingKind.YesOrNo, "false",
        "Fetch from the origins of models on this machine and on private networks, too")
    {
        Variable = "WEIGHTSWARM_LOCAL_ORIGINS",
        Flag = "--local-origins",
    };

    /// <summary>Whether this node looks at origins.</summary>
    public static Setting WatchOrigins { get; } = new(
        "network.watch-origins", SettingKind.YesOrNo, "true",
        "Look once a week whether the models that this node keeps can still be had where they came from")
    {
        Variable = "WEIGHTSWARM_WATCH_ORIGINS",
        IsLive = true,
    };

    /// <summary>Entrances of the DHT.</summary>
    public static Setting DhtNodes { get; } = new(
        "network.dht-nodes", SettingKind.DhtNode, "",
        "Nodes through which the DHT is entered, in place of the mainline's own")
    {
        Variable = "WEIGHTSWARM_DHT_NODES",
        Flag = "--dht-node",
        IsList = true,
        Example = "dht.example.org:6881",
    };

    /// <summary>Sent to other machines.</summary>
    public static Setting Upload { get; } = new(
        "limits.upload", SettingKind.Rate, "unlimited", "Sent to other machines, per second, at most")
    {
        Variable = "WEIGHTSWARM_UPLOAD",
        Flag = "--upload",
        IsLive = true,
        Example = "5 MB/s",
    };

    /// <summary>Received from other machines.</summary>
    public static Setting Download { get; } = new(
        "limits.download", SettingKind.Rate, "unlimited", "Received from other machines, per second, at most")
    {
        Variable = "WEIGHTSWARM_DOWNLOAD",
        Flag = "--download",
        IsLive = true,
        Example = "20 MB/s",
    };

    /// <summary>When the other two of its section hold.</summary>
    public static Setting ScheduleTimes { get; } = Scheduled(
        "when", SettingKind.Times, "mon-fri 08:00-18:00",
        "When the rates of this section hold, by this machine's clock; the section may be written several times") with
    {
        IsList = true,
        IsNeeded = true,
    };

    /// <summary>As <see cref="Upload"/>, at these times.</summary>
    public static Setting ScheduleUpload { get; } = Scheduled(
        "upload", SettingKind.Rate, "500 kB/s", "Sent at these times; without it: as at other times");

    /// <summary>As <see cref="Download"/>, at these times.</summary>
    public static Setting ScheduleDownload { get; } = Scheduled(
        "download", SettingKind.Rate, "2 MB/s", "Received at these times; without it: as at other times");

    /// <summary>How much is donated in <see cref="DonationPath"/>.</summary>
    public static Setting DonationSize { get; } = new(
        "donations.size", SettingKind.Size, "",
        "Disk space that the swarm may use, one such section for each folder; 'weightswarm donate 0 PATH' takes it "
        + "back")
    {
        Example = "500GB",
        IsRepeated = true,
        IsNeeded = true,
        IsLive = true,
    };

    /// <summary>Where it is donated.</summary>
    public static Setting DonationPath { get; } = new(
        "donations.path", SettingKind.Folder, "",
        "The folder, which has to be there; without it: 'donation' in the state folder")
    {
        Example = "/mnt/disk2/weightswarm",
        IsRepeated = true,
        IsLive = true,
    };

    /// <summary>Whether weights move while the machine runs on its battery.</summary>
    public static Setting WorkOnBattery { get; } = new(
        "pause.work-on-battery", SettingKind.YesOrNo, "false",
        "Send, fetch and check weights while this machine runs on its battery, too")
    {
        Variable = "WEIGHTSWARM_WORK_ON_BATTERY",
        Flag = "--work-on-battery",
        IsLive = true,
    };

    /// <summary>Whether weights move over a link that is paid for by volume.</summary>
    public static Setting WorkOnMetered { get; } = new(
        "pause.work-on-metered", SettingKind.YesOrNo, "false",
        "Send, fetch and check weights while NetworkManager calls the connection metered, too")
    {
        Variable = "WEIGHTSWARM_WORK_ON_METERED",
        Flag = "--work-on-metered",
        IsLive = true,
    };

    /// <summary>Who is told when something is wrong.</summary>
    public static Setting NotifyTo { get; } = new(
        "notify.to", SettingKind.Receiver, "",
        "Who is told when something needs you, beside those of 'weightswarm notify add': mail addresses, webhooks and "
        + "programs")
    {
        IsList = true,
        IsLive = true,
        Example = "anna@example.org",
    };

    /// <summary>Who is told that the node runs.</summary>
    public static Setting NotifyAlive { get; } = new(
        "notify.alive", SettingKind.Receiver, "",
        "Webhooks that are called every five minutes while the node runs, so that somebody else can tell when it does "
        + "not")
    {
        IsList = true,
        IsLive = true,
        Example = "https://hc.example.org/ping/nas",
    };

    /// <summary>Where mail is handed over.</summary>
    public static Setting SmtpPort { get; } = new(
        "notify.smtp-port", SettingKind.Port, "25", "The port of this machine's mail server, on 127.0.0.1");

    /// <summary>How much is logged.</summary>
    public static Setting LogLevel { get; } = new(
        "log.level", SettingKind.Level, "information",
        "How much the log says: trace, debug, information, warning, error, critical or none")
    {
        Variable = "WEIGHTSWARM_LOG",
        Flag = "--log",
        IsLenient = true,
    };

    /// <summary>All of them, in the order of the sample file.</summary>
    public static ImmutableArray<Setting> All { get; } =
    [
        Listen, GossipPort, TorrentPort, HttpPort, LanPort, LocalOrigins, WatchOrigins, DhtNodes,
        Upload, Download, ScheduleTimes, ScheduleUpload, ScheduleDownload,
        DonationSize, DonationPath,
        WorkOnBattery, WorkOnMetered,
        NotifyTo, NotifyAlive, SmtpPort,
        LogLevel,
    ];

    private static Setting Port(string of, int standard, string sentence) => new(
        $"network.{of}-port", SettingKind.Port, standard.ToString(CultureInfo.InvariantCulture), sentence)
    {
        Variable = $"WEIGHTSWARM_{of.ToUpperInvariant()}_PORT",
        Flag = $"--{of}-port",
    };

    private static Setting Scheduled(string key, SettingKind kind, string example, string sentence) => new(
        $"limits.schedule.{key}", kind, "", sentence)
    {
        Example = example,
        IsRepeated = true,
        IsLive = true,
    };
}
