using static WeightSwarm.Node.Monitoring.Diagnostics.Severity;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Defines every kind of problem that a node can report. The manual has a table row for each.</summary>
public static class DiagnosticKinds
{
    private const string CheckDiskHealth = "check the disk's health with `sudo smartctl -a DEVICE`";

    /// <summary>Problems with disks and folders.</summary>
    public static readonly DiagnosticKind
        DiskFails = new("disk-fails", Danger,
            "a disk is failing",
            "a disk returns corrupt data or read errors; the copies on it are handed over to other nodes",
            $"{CheckDiskHealth}, and replace it; `weightswarm donate 0 PATH`")
        { IsWarning = true },
        KeyReadable = new("key-readable", Danger,
            "other users can read this node's key",
            "other users of the machine can read the node's key", "`sudo chmod 600 KEY`"),
        DonationUnavailable = new("donation-away", Attention,
            "a donated disk is unavailable",
            "a donated folder is missing, its volume is not responding, or another volume is in its place",
            "`sudo mount -a`; if it has moved, donate its new path; if it is dead, `weightswarm donate 0 PATH`"),
        DiskReadOnly = new("disk-read-only", Attention,
            "a disk is read-only",
            "a disk is read-only, often after disk errors; its copies are served while they are replaced",
            "`sudo mount -o remount,rw MOUNTPOINT`; if that fails, `sudo dmesg` shows why"),
        DiskFull = new("disk-full", Attention,
            "a disk is full",
            "a disk has no free space beyond the amount reserved for you",
            "free some space, or donate less with `weightswarm donate SIZE PATH`")
        { IsWarning = true },
        DiskSlow = new("disk-slow", Attention,
            "a disk is very slow",
            "a disk reads much more slowly than normal",
            $"{CheckDiskHealth}, and check its cable; `weightswarm verify` measures again"),
        DiskUnsuited = new("disk-unsuited", Attention,
            "a donated disk is unusable",
            "a donation was created on exFAT or FAT by an older version, and takes no new copies",
            "take it back with `weightswarm donate 0 PATH`, and donate it again when it is empty"),
        WrongOwner = new("wrong-owner", Attention,
            "the daemon cannot use a folder",
            "the daemon's user lacks permission to read or write a folder that it needs", "`sudo chown -R USER: PATH`"),
        FilesRefused = new("files-refused", Attention,
            "some files cannot be accessed",
            "files in a donation cannot be read, written or deleted",
            $"the message names the file and the reason; {CheckDiskHealth}")
        { IsWarning = true },
        FilesMissing = new("files-missing", Attention,
            "files are missing from a donation",
            "files have disappeared from a donation, for example because one disk of a pool is not mounted",
            "`sudo mount -a`; files are served again when they reappear, or are fetched from other nodes")
        { IsWarning = true },
        TooManyOpenFiles = new("too-many-open-files", Attention,
            "the daemon has too many open files",
            "the daemon or the system has run out of file descriptors; the work is retried",
            "if it recurs, raise the daemon's limit on open files")
        { IsWarning = true },
        Reverifying = new("reverifying", Attention,
            "copies are being verified again",
            "a donated disk or the state folder was restored to an earlier state, so its copies do not count yet",
            "`weightswarm verify` finishes sooner than the background scrub")
        { IsWarning = true },
        FolderChanged = new("folder-changed", Attention,
            "files that you share have changed",
            "your own files, which this node serves in place, were changed, moved or deleted",
            "put them back, or run the `weightswarm add` command that is shown")
        { IsWarning = true },
        CopyDamaged = new("copy-damaged", Attention,
            "a copy on this disk is damaged",
            "data on this disk is corrupt and cannot be repaired here",
            "if the damaged files are your own, replace them with `weightswarm restore`")
        { IsWarning = true },
        NotChecked = new("not-checked", Attention,
            "copies are overdue for verification",
            "copies on this disk are more than a day overdue for verification",
            "`weightswarm verify` reads them now; if it does not finish, check the disk's health"),
        DatabaseRescued = new("database-rescued", Attention,
            "this node's database was damaged",
            "the node's database was damaged and was replaced with a backup",
            $"{CheckDiskHealth}, and review `weightswarm donations`")
        { IsWarning = true },
        FilesLeftBehind = new("files-left-behind", Note,
            "a withdrawn donation still has files",
            "a donation was taken back, but contains files that no other node has proved it holds",
            "those files may be the last copy: `weightswarm ls --from PATH` lists them")
        { IsWarning = true };

    /// <summary>Problems with this node's role in the network.</summary>
    public static readonly DiagnosticKind
        ClockWrong = new("clock-wrong", Danger,
            "this machine's clock is wrong",
            "this machine's clock differs greatly from its peers' clocks, so they ignore what it reports",
            "`sudo timedatectl set-ntp true`"),
        KeyShared = new("key-shared", Danger,
            "two nodes share one key",
            "two nodes are running with the same key, for example after a machine was cloned",
            "stop one of them and give it its own state folder")
        { IsWarning = true },
        ModelAtRisk = new("model-at-risk", Danger,
            "a model is down to its last copy",
            "a model has at most one copy, and no node is fetching another",
            "`weightswarm why MODEL` explains why"),
        NoNetwork = new("no-network", Attention,
            "this node is not in a network",
            "the node does not belong to a network", "`weightswarm network join INVITE`"),
        NoDonation = new("no-donation", Attention,
            "this node stores nothing yet",
            "the node has no donated space for copies and serves none of your folders", "`weightswarm donate SIZE`"),
        NobodyOnline = new("nobody-online", Attention,
            "no other node can be reached",
            "no other node of the network can be reached",
            "check this machine's connection, have one member forward its ports, or ask for a new invite"),
        HoldersUnreachable = new("holders-unreachable", Attention,
            "nodes cannot reach each other",
            "a model cannot be restored or copied, because the nodes have closed ports and no relay",
            "one member forwards ports 6890 (TCP) and 6891 (TCP and UDP), and leaves its relay enabled"),
        SharedSubnet = new("shared-subnet", Attention,
            "nodes in one subnet count as one",
            "nodes share a subnet, as on a VPN, so they count as one and make no copies for each other",
            "if they are in different places, the founder runs `weightswarm network set --domains node`"),
        NoSpareNode = new("no-spare-node", Attention,
            "there is no spare node",
            "the network has no spare node to replace one that fails; nodes in one home count as one",
            "`weightswarm invite`"),
        OldVersion = new("old-version", Attention,
            "a newer version is available",
            "other nodes run a newer version", "upgrade the same way you installed; the node keeps its data"),
        PrivateLeaks = new("private-leaks", Attention,
            "old nodes make private models public",
            "some nodes in a private network run a version that is too old to keep its models private",
            "ask their owners to upgrade")
        { IsWarning = true },
        ModelNotAdded = new("model-not-added", Attention,
            "a model could not be fetched",
            "a model that you asked for cannot be fetched", "`weightswarm jobs` shows why")
        { IsWarning = true },
        ProposalsWait = new("proposals-wait", Attention,
            "proposed models await your review",
            "other nodes have proposed models that you can accept", "`weightswarm proposals`"),
        PortsClosed = new("ports-closed", Note,
            "other nodes cannot connect to this one",
            "other nodes cannot connect to this one; it reaches others with closed ports only by relay",
            "open ports 6890 (TCP) and 6891 (TCP and UDP) in the firewall and the router"),
        MachineBusy = new("machine-busy", Note,
            "this machine is busy",
            "the machine or its network is currently too slow for this node to assess other nodes reliably",
            "no action needed if it is temporary")
        { IsWarning = true },
        ManyNodesGone = new("many-nodes-gone", Note,
            "many nodes went offline together",
            "many nodes went offline together, so only the most urgent copies are made",
            "no action needed if it is temporary")
        { IsWarning = true },
        AuditsFailed = new("audits-failed", Note,
            "other nodes failed an audit",
            "other nodes could not prove that they hold copies they announced",
            "no action needed: other nodes replace the copies")
        { IsWarning = true },
        OriginUnusable = new("origin-unusable", Note,
            "a model's origin serves the wrong files",
            "the URL that a model came from returns wrong data or no data",
            "no action needed: the model is downloaded from peers instead")
        { IsWarning = true },
        OriginChanged = new("origin-changed", Note,
            "a model has changed at its origin",
            "a model is gone, gated, renamed or different at the place that it came from",
            "no action needed: the network makes extra copies; `weightswarm health` shows the change"),
        ModelIncomplete = new("model-incomplete", Attention,
            "one of your models is missing files",
            "a model that you added from a folder is missing files, so its copies are unusable",
            "put the missing files in the model's folder and run the `weightswarm add` command that is shown"),
        Paused = new("paused", Note,
            "copying is paused",
            "nothing is transferred or verified, because of your request, the monthly cap or the machine's state",
            "`weightswarm resume`, or follow the message"),
        Draining = new("draining", Note,
            "this node is draining",
            "you asked this node to hand over all its copies", "`weightswarm drain cancel` stops it")
        { IsWarning = true };

    /// <summary>Problems with the service, detected by the CLI itself.</summary>
    public static readonly DiagnosticKind
        DaemonDown = new("daemon-down", Danger,
            "the daemon is not running",
            "the daemon is not running, so nothing is served or monitored", "`sudo systemctl start weightswarm`"),
        DaemonStarting = new("daemon-starting", Attention,
            "the daemon is starting",
            "the daemon is still loading its models", "wait, then `weightswarm doctor`"),
        DaemonUnresponsive = new("daemon-silent", Danger,
            "the daemon is not responding",
            "the daemon is running but not responding", "`sudo systemctl restart weightswarm`"),
        NotPermitted = new("not-permitted", Attention,
            "you may not control the daemon",
            "the daemon is running, but you lack permission to control it",
            "use sudo, or `sudo usermod -aG weightswarm USER` and log in again"),
        NotificationFailed = new("not-told", Attention,
            "notifications cannot be delivered",
            "a receiver of your notifications cannot be reached",
            "`weightswarm notify test` shows why"),
        NotEnabled = new("not-enabled", Attention,
            "the service does not start at boot",
            "the service is not enabled to start at boot", "`sudo systemctl enable weightswarm`"),
        OldDaemon = new("old-daemon", Attention,
            "the daemon is running an old version",
            "a new version is installed, but the daemon is still running the old one",
            "`sudo systemctl restart weightswarm`");

    /// <summary>Problems with the configuration.</summary>
    public static readonly DiagnosticKind
        ConfigurationRefused = new("configuration-refused", Attention,
            "the configuration has errors",
            "the configuration has errors: the previous settings stay in use, and a restart will fail",
            "fix what `weightswarm config check` shows, then run `weightswarm config reload`"),
        DonationNotMade = new("donation-not-made", Attention,
            "a folder is not donated yet",
            "a folder listed in the configuration cannot be donated yet",
            "the message gives the reason; the daemon retries every five minutes");
}
