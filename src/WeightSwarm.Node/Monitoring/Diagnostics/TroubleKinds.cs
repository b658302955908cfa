using static WeightSwarm.Node.Monitoring.Diagnostics.Gravity;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Every kind of trouble that there is. The manual has a row for each.</summary>
public static class TroubleKinds
{
    private const string Health = "look at the disk's health with `sudo smartctl -a DEVICE`";

    /// <summary>Of disks and folders.</summary>
    public static readonly TroubleKind
        DiskFails = new("disk-fails", Danger,
            "a disk is failing",
            "a disk gives wrong bytes or none; what is donated on it is handed over to other nodes",
            $"{Health}, and replace it; `weightswarm donate 0 PATH`")
        { IsWarning = true },
        KeyReadable = new("key-readable", Danger,
            "other users can read this node's key",
            "other users of the machine can read the node's key", "`sudo chmod 600 KEY`"),
        DonationAway = new("donation-away", Attention,
            "a donated disk is away",
            "a donated folder is not there, its volume does not answer, or another is in its place",
            "`sudo mount -a`, and nothing was lost; if the disk is gone for good, `weightswarm donate 0 PATH`"),
        DiskReadOnly = new("disk-read-only", Attention,
            "a disk can only be read",
            "a disk can be read and not written, as after faults",
            "`sudo mount -o remount,rw PLACE`; if it refuses, `sudo dmesg` says why"),
        DiskFull = new("disk-full", Attention,
            "a disk is full",
            "a disk has no room left beside what stays free for you",
            "free some space, or give less with `weightswarm donate SIZE PATH`")
        { IsWarning = true },
        DiskSlow = new("disk-slow", Attention,
            "a disk is very slow",
            "a disk gives what is read of it far slower than disks do",
            $"{Health}, and at its cable; `weightswarm verify` measures again"),
        DiskUnsuited = new("disk-unsuited", Attention,
            "a donated disk is of no use",
            "a donation was made on exFAT or FAT by an older version, and takes nothing new",
            "give it back with `weightswarm donate 0 PATH`, and donate it again when it is empty"),
        WrongOwner = new("wrong-owner", Attention,
            "a folder is closed to the daemon",
            "the daemon's user may not write to a folder that it needs", "`sudo chown -R USER: PATH`"),
        FilesRefused = new("files-refused", Attention,
            "a disk refuses some files",
            "the system refuses to read, write or delete files in a donation",
            $"the message names the file and the reason; {Health}")
        { IsWarning = true },
        FolderChanged = new("folder-changed", Attention,
            "files that you share have changed",
            "files of yours that this node serves from their place were changed, moved or deleted",
            "put them back, or `weightswarm add PATH` again")
        { IsWarning = true },
        CopyDamaged = new("copy-damaged", Attention,
            "a copy on this disk is damaged",
            "bytes on this disk are not what they were, and cannot be mended here",
            "of your own files, put the right ones back with `weightswarm restore`")
        { IsWarning = true },
        NotChecked = new("not-checked", Attention,
            "copies here were not checked in time",
            "copies on this disk should have been read again a day ago, and were not",
            "`weightswarm verify` reads them now; if it does not get through, look at the disk's health"),
        DatabaseRescued = new("database-rescued", Attention,
            "this node's database was damaged",
            "the node's database was damaged, and a copy took its place",
            $"{Health}, and what `weightswarm donations` says")
        { IsWarning = true },
        FilesLeftBehind = new("files-left-behind", Note,
            "a folder given back has files in it",
            "a folder was given back, with files in it that nobody else can prove to have",
            "they may be the last copy: `weightswarm ls --from PATH` lists them")
        { IsWarning = true };

    /// <summary>Of this node among the others.</summary>
    public static readonly TroubleKind
        ClockWrong = new("clock-wrong", Danger,
            "this machine's clock is wrong",
            "the clock of this machine is far from those of its peers, which then do not believe what it says",
            "`sudo timedatectl set-ntp true`"),
        KeyShared = new("key-shared", Danger,
            "two nodes run with one key",
            "two nodes run with one key, as after a machine was cloned",
            "stop one of them, and give it a state folder of its own")
        { IsWarning = true },
        ModelAtRisk = new("model-at-risk", Danger,
            "a model is down to its last copy",
            "a model has one copy or none, and nobody fetches another",
            "`weightswarm why MODEL` says what is in the way"),
        NoNetwork = new("no-network", Attention,
            "this node is in no network",
            "the node belongs to no network", "`weightswarm network join INVITE`"),
        NoDonation = new("no-donation", Attention,
            "this node keeps nothing yet",
            "the node has no disk space to keep copies in, and serves no folder of yours", "`weightswarm donate SIZE`"),
        NobodyOnline = new("nobody-online", Attention,
            "no other node can be reached",
            "no other node of the network can be reached",
            "look after this machine's network; or ask for a new invite, since they hold addresses"),
        NoSpareNode = new("no-spare-node", Attention,
            "there is no spare node",
            "there are no more nodes than copies wanted, so nobody takes over when one goes; a home counts once",
            "`weightswarm invite`"),
        OldVersion = new("old-version", Attention,
            "a newer version is out",
            "other nodes run a newer version", "install it the way you installed this one; what the node holds stays"),
        PrivateLeaks = new("private-leaks", Attention,
            "old nodes make private models public",
            "nodes of a private network are too old to keep its models to themselves", "ask their owners to upgrade")
        { IsWarning = true },
        ModelNotAdded = new("model-not-added", Attention,
            "a model could not be fetched",
            "a model that you asked for cannot be fetched", "`weightswarm jobs` says why")
        { IsWarning = true },
        ProposalsWait = new("proposals-wait", Attention,
            "proposed models wait for you",
            "others propose models, and you may accept them", "`weightswarm proposals`"),
        PortsClosed = new("ports-closed", Note,
            "no other node gets in",
            "no other node gets in. This one dials out, and that is enough, but two such nodes never meet",
            "open the ports 6890 (TCP) and 6891 (TCP and UDP) in firewall and router"),
        MachineBusy = new("machine-busy", Note,
            "this machine is busy",
            "the machine, or its network, is too slow at the moment for this node to judge others",
            "nothing, if it passes")
        { IsWarning = true },
        ManyNodesGone = new("many-nodes-gone", Note,
            "many nodes vanished together",
            "many nodes vanished together, and only the most urgent copies are made", "nothing, if it passes")
        { IsWarning = true },
        AuditsFailed = new("audits-failed", Note,
            "other nodes failed a check",
            "other nodes could not prove copies that they say they have", "nothing: others replace them")
        { IsWarning = true },
        OriginUnusable = new("origin-unusable", Note,
            "a model's web address gives wrong files",
            "the web address that a model came from gives other bytes, or none", "nothing: other sources are used")
        { IsWarning = true },
        ModelIncomplete = new("model-incomplete", Attention,
            "a model of yours lacks files",
            "a model that you added from a folder lacks files, and copies of it are of no use to anybody",
            "put them into its folder, and `weightswarm add PATH` again"),
        Paused = new("paused", Note,
            "nothing is copied now",
            "nothing is sent, fetched or checked, since you have said so, or for the sake of the machine",
            "`weightswarm resume`, or what the message says"),
        Draining = new("draining", Note,
            "this node hands everything over",
            "you have told this node to hand everything over", "`weightswarm drain cancel` ends it")
        { IsWarning = true };

    /// <summary>Of the service; found by the command itself.</summary>
    public static readonly TroubleKind
        DaemonDown = new("daemon-down", Danger,
            "no daemon runs",
            "no daemon runs, so nothing is served or watched", "`sudo systemctl start weightswarm`"),
        DaemonSilent = new("daemon-silent", Danger,
            "the daemon does not answer",
            "a daemon runs and does not answer", "`sudo systemctl restart weightswarm`"),
        NotPermitted = new("not-permitted", Attention,
            "you may not command the daemon",
            "the daemon runs, and you may not command it",
            "use sudo, or `sudo usermod -aG weightswarm USER` and log in again"),
        NotTold = new("not-told", Attention,
            "somebody to be told cannot be reached",
            "somebody whom you want to be told of troubles cannot be reached",
            "`weightswarm notify test` says why"),
        NotEnabled = new("not-enabled", Attention,
            "the service does not start by itself",
            "the service does not start with the machine", "`sudo systemctl enable weightswarm`"),
        OldDaemon = new("old-daemon", Attention,
            "the daemon runs an old version",
            "a new version is installed, and the daemon still runs the old one",
            "`sudo systemctl restart weightswarm`");

    /// <summary>Of the configuration.</summary>
    public static readonly TroubleKind
        ConfigurationRefused = new("configuration-refused", Attention,
            "the configuration has errors",
            "the configuration has errors: what held before holds on, and no daemon starts with it",
            "`weightswarm config check` says what to write, and where"),
        DonationNotMade = new("donation-not-made", Attention,
            "a folder is not donated yet",
            "the configuration donates a folder, and that cannot be done yet",
            "the message says why; it is tried again every five minutes");
}
