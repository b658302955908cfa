using static WeightSwarm.Node.State.Diagnostics.Severity;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>Defines every kind of problem that a node can report.</summary>
public static class DiagnosticKinds
{
    /// <summary>Problems with disks and folders.</summary>
    public static readonly DiagnosticKind
        DiskFails = new("disk-fails", Danger, "a disk is failing") { IsWarning = true },
        KeyReadable = new("key-readable", Danger, "other users can read this node's key"),
        SecretsReadable = new("secrets-readable", Attention, "other users can read this node's secrets"),
        NotOnVolume = new("not-on-volume", Danger, "replacing the container would lose data"),
        DonationUnavailable = new("donation-away", Attention, "a donated disk is unavailable"),
        DiskReadOnly = new("disk-read-only", Attention, "a disk is read-only"),
        DiskFull = new("disk-full", Attention, "a disk is full") { IsWarning = true },
        DiskSlow = new("disk-slow", Attention, "a disk is very slow"),
        DiskUnsuited = new("disk-unsuited", Attention, "a donated disk is unusable"),
        WrongOwner = new("wrong-owner", Attention, "the daemon is denied access to a folder"),
        FilesRefused = new("files-refused", Attention, "the daemon cannot access some files") { IsWarning = true },
        BehindProxy = new("behind-proxy", Attention, "a proxy hides other nodes' addresses"),
        FilesMissing = new("files-missing", Attention, "a donated folder is missing files") { IsWarning = true },
        TooManyOpenFiles = new("too-many-open-files", Attention, "the daemon has too many open files")
        { IsWarning = true },
        Reverifying = new("reverifying", Attention, "copies are being verified again") { IsWarning = true },
        Checking = new("checking", Note, "models on this node are being checked"),
        FolderChanged = new("folder-changed", Attention, "files that you share have changed") { IsWarning = true },
        CopyDamaged = new("copy-damaged", Attention, "a copy on this disk is damaged") { IsWarning = true },
        NotChecked = new("not-checked", Attention, "copies are overdue for verification"),
        DatabaseRescued = new("database-rescued", Attention, "this node's database was damaged") { IsWarning = true },
        FilesLeftBehind = new("files-left-behind", Note, "files remain in a formerly donated folder")
        { IsWarning = true };

    /// <summary>Problems with the network, its models and this node's work in it.</summary>
    public static readonly DiagnosticKind
        ClockWrong = new("clock-wrong", Danger, "this machine's clock is wrong"),
        KeyShared = new("key-shared", Danger, "two nodes share one key") { IsWarning = true },
        ModelAtRisk = new("model-at-risk", Danger, "a model is down to its last copy"),
        CommitLost = new("commit-lost", Danger, "a commit's small files are lost"),
        NoNetwork = new("no-network", Attention, "this node is not in a network"),
        NoDonation = new("no-donation", Attention, "this node stores nothing yet"),
        NobodyOnline = new("nobody-online", Attention, "no other node can be reached"),
        HoldersUnreachable = new("holders-unreachable", Attention, "nodes cannot reach each other"),
        SharedSubnet = new("shared-subnet", Attention, "several nodes count as one location"),
        NotCounted = new("not-counted", Attention, "this node's copies do not count"),
        MembersWait = new("members-wait", Note, "some nodes' copies do not count"),
        SharedHome = new("shared-home", Note, "nodes that shared a home count as one"),
        NoBackup = new("no-backup", Note, "the founder's key is in no backup"),
        NoSpareNode = new("no-spare-node", Attention, "a node's copies are missing"),
        TargetLow = new("target-low", Note, "the nodes could hold more copies"),
        FewCopies = new("few-copies", Note, "you accepted that the network is small"),
        SingleCopy = new("single-copy", Note, "you chose to keep one copy of each model"),
        OldVersion = new("old-version", Attention, "a newer version is available"),
        PrivateLeaks = new("private-leaks", Attention, "outdated nodes expose private models") { IsWarning = true },
        ModelNotAdded = new("model-not-added", Attention, "a model could not be fetched") { IsWarning = true },
        FollowFailing = new("follow-failing", Attention, "a follow rule keeps failing"),
        FollowLimited = new("follow-limited", Attention, "a follow rule is out of budget or space"),
        FollowMissed = new("follow-missed", Attention, "a new release is not preserved"),
        CommitAtRisk = new("commit-at-risk", Attention, "a commit has too few confirmed copies"),
        CommitMissing = new("commit-missing", Attention, "a commit's small files are missing"),
        VisitorsShutOut = new("visitors-shut-out", Attention, "visitors cannot download some models"),
        PublishFailing = new("publish-failing", Attention, "the published site is out of date"),
        ProposalsWait = new("proposals-wait", Attention, "proposed models await your review"),
        ModelsWithdrawn = new("models-withdrawn", Attention, "a model on this node was withdrawn"),
        CommitsUnreviewed = new("commits-unreviewed", Attention, "commits were published without review"),
        FounderAbsent = new("founder-absent", Attention, "the founder has been gone for 30 days"),
        KeyWaiting = new("key-waiting", Note, "the imported key is not in use yet"),
        PortsClosed = new("ports-closed", Note, "other nodes cannot connect to this one"),
        OneOpenNode = new("one-open-node", Note, "only one node has open ports"),
        MachineBusy = new("machine-busy", Note, "this machine is busy") { IsWarning = true },
        ManyNodesGone = new("many-nodes-gone", Note, "many nodes went offline together") { IsWarning = true },
        AuditsFailed = new("audits-failed", Note, "copies on other nodes failed a check") { IsWarning = true },
        OriginUnusable = new("origin-unusable", Note, "a model's download URL does not work") { IsWarning = true },
        OriginChanged = new("origin-changed", Note, "a model has changed at its source"),
        ModelIncomplete = new("model-incomplete", Attention, "one of your models is missing files"),
        DependencyMissing = new("dependency-missing", Note, "a model cannot load without another"),
        FilesOmitted = new("files-omitted", Note, "a model lacks its hidden files"),
        TaskFailing = new("task-failing", Attention, "a background task is failing") { IsWarning = true },
        NotFindable = new("not-findable", Note, "models here are not findable by name"),
        DhtLimited = new("dht-limited", Note, "some models are not announced"),
        DhtUnlimited = new("dht-unlimited", Note, "DHT traffic is not limited"),
        Paused = new("paused", Note, "copying is paused"),
        HandoverBlocked = new("handover-blocked", Attention, "no other node can take the copies"),
        Draining = new("draining", Note, "this node is handing its copies over") { IsWarning = true };

    /// <summary>Problems with the service, detected by the CLI itself.</summary>
    public static readonly DiagnosticKind
        DaemonDown = new("daemon-down", Danger, "the daemon is not running"),
        DaemonStarting = new("daemon-starting", Attention, "the daemon is starting"),
        DaemonUnresponsive = new("daemon-silent", Danger, "the daemon is not responding"),
        NotPermitted = new("not-permitted", Attention, "you cannot control the daemon"),
        NotificationFailed = new("not-told", Attention, "notifications cannot be delivered"),
        NotEnabled = new("not-enabled", Attention, "the service does not start at boot"),
        OldDaemon = new("old-daemon", Attention, "the daemon is running an old version");

    /// <summary>Problems with the configuration.</summary>
    public static readonly DiagnosticKind
        ConfigurationRefused = new("configuration-refused", Attention, "the configuration has errors"),
        InviteNotUsed = new("invite-not-used", Attention, "the configured invite is ignored"),
        DonationNotMade = new("donation-not-made", Attention, "a configured folder is not donated yet"),
        PortUnavailable = new("port-unavailable", Attention, "an optional port is unavailable");
}
