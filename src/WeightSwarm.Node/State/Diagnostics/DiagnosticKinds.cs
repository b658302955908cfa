using static WeightSwarm.Node.State.Diagnostics.Severity;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>
/// Defines every kind of problem that a node can report. The summaries are for users: docs/reference/problems.md is
/// generated from them.
/// </summary>
public static class DiagnosticKinds
{
    // Disks and folders.

    /// <summary>A disk returns read or write errors. Check it, and plan to replace it.</summary>
    public static readonly DiagnosticKind DiskFails =
        new("disk-fails", Danger, "a disk is failing") { IsWarning = true };

    /// <summary>Other users of this machine can read a key file, and could use it to impersonate this node.</summary>
    public static readonly DiagnosticKind KeyReadable =
        new("key-readable", Danger, "other users can read this node's key");

    /// <summary>
    /// Every user of this machine can read a file with a secret, such as a webhook's address or a proxy's password.
    /// </summary>
    public static readonly DiagnosticKind SecretsReadable =
        new("secrets-readable", Attention, "other users can read this node's secrets");

    /// <summary>
    /// The state folder or a donated folder is inside the container instead of on a volume, so it would be deleted with
    /// the container.
    /// </summary>
    public static readonly DiagnosticKind NotOnVolume =
        new("not-on-volume", Danger, "replacing the container would lose data");

    /// <summary>The node cannot use a donated folder, usually because its disk is not mounted.</summary>
    public static readonly DiagnosticKind DonationUnavailable =
        new("donation-away", Attention, "a donated disk is unavailable");

    /// <summary>
    /// The disk of a donated folder or of the state folder is mounted read-only, so the node cannot write to it.
    /// </summary>
    public static readonly DiagnosticKind DiskReadOnly = new("disk-read-only", Attention, "a disk is read-only");

    /// <summary>The disk of a donated folder or of the state folder has too little free space.</summary>
    public static readonly DiagnosticKind DiskFull = new("disk-full", Attention, "a disk is full") { IsWarning = true };

    /// <summary>A disk reads so slowly that transfers and verification suffer.</summary>
    public static readonly DiagnosticKind DiskSlow = new("disk-slow", Attention, "a disk is very slow");

    /// <summary>The file system of a donated folder lacks sparse files, which the node needs.</summary>
    public static readonly DiagnosticKind DiskUnsuited = new("disk-unsuited", Attention, "a donated disk is unusable");

    /// <summary>
    /// The daemon cannot write to one of its folders, usually because the files belong to another user.
    /// </summary>
    public static readonly DiagnosticKind WrongOwner =
        new("wrong-owner", Attention, "the daemon is denied access to a folder");

    /// <summary>The daemon cannot read or write some files of a model, usually because of their permissions.</summary>
    public static readonly DiagnosticKind FilesRefused =
        new("files-refused", Attention, "the daemon cannot access some files") { IsWarning = true };

    /// <summary>
    /// Docker's port proxy makes every other node appear to have the same address, so their copies may not count.
    /// </summary>
    public static readonly DiagnosticKind BehindProxy =
        new("behind-proxy", Attention, "a proxy hides other nodes' addresses");

    /// <summary>
    /// Files have disappeared from a donated folder, for example because one disk of a pool is not mounted.
    /// </summary>
    public static readonly DiagnosticKind FilesMissing =
        new("files-missing", Attention, "a donated folder is missing files") { IsWarning = true };

    /// <summary>The daemon has reached the system's limit on open files. No data is lost.</summary>
    public static readonly DiagnosticKind TooManyOpenFiles =
        new("too-many-open-files", Attention, "the daemon has too many open files") { IsWarning = true };

    /// <summary>
    /// The node is no longer sure that some of its copies are intact. They do not count until it has read them again.
    /// </summary>
    public static readonly DiagnosticKind Reverifying =
        new("reverifying", Attention, "copies are being verified again") { IsWarning = true };

    /// <summary>The node is verifying models on its disks. Each part counts as a copy once it is verified.</summary>
    public static readonly DiagnosticKind Checking = new("checking", Note, "models on this node are being checked");

    /// <summary>
    /// Files that you share from your own folder were changed or removed, so the node no longer serves them.
    /// </summary>
    public static readonly DiagnosticKind FolderChanged =
        new("folder-changed", Attention, "files that you share have changed") { IsWarning = true };

    /// <summary>A part of a model on this node failed its hash check, and is no longer served.</summary>
    public static readonly DiagnosticKind CopyDamaged =
        new("copy-damaged", Attention, "a copy on this disk is damaged") { IsWarning = true };

    /// <summary>The node regularly reads its copies to detect damage, and has fallen behind.</summary>
    public static readonly DiagnosticKind NotChecked =
        new("not-checked", Attention, "copies are overdue for verification");

    /// <summary>The node found its database damaged and recovered it. Recent changes may be missing.</summary>
    public static readonly DiagnosticKind DatabaseRescued =
        new("database-rescued", Attention, "this node's database was damaged") { IsWarning = true };

    /// <summary>
    /// A folder that you no longer donate still contains models that no other node can copy. They may be the last
    /// copies.
    /// </summary>
    public static readonly DiagnosticKind FilesLeftBehind =
        new("files-left-behind", Note, "files remain in a formerly donated folder") { IsWarning = true };

    // The network, its models and this node's work in it.

    /// <summary>
    /// This machine's clock is far ahead or behind. Other nodes may ignore its copies until you correct it.
    /// </summary>
    public static readonly DiagnosticKind ClockWrong = new("clock-wrong", Danger, "this machine's clock is wrong");

    /// <summary>
    /// Another running node has the same key, usually because a state folder was copied. Neither takes new copies.
    /// </summary>
    public static readonly DiagnosticKind KeyShared =
        new("key-shared", Danger, "two nodes share one key") { IsWarning = true };

    /// <summary>
    /// A model has only one copy left, or none, or has stopped arriving. The message says which, and what prevents
    /// another copy.
    /// </summary>
    public static readonly DiagnosticKind ModelAtRisk =
        new("model-at-risk", Danger, "a model is down to its last copy");

    /// <summary>No node is known to have the small files of one commit, such as its config.json.</summary>
    public static readonly DiagnosticKind CommitLost = new("commit-lost", Danger, "a commit's small files are lost");

    /// <summary>This node has not created or joined a network yet, so it preserves nothing.</summary>
    public static readonly DiagnosticKind NoNetwork = new("no-network", Attention, "this node is not in a network");

    /// <summary>This node has no donated space, and shares none of your folders.</summary>
    public static readonly DiagnosticKind NoDonation = new("no-donation", Attention, "this node stores nothing yet");

    /// <summary>This node cannot reach any other node, or every node with open ports is offline.</summary>
    public static readonly DiagnosticKind NobodyOnline =
        new("nobody-online", Attention, "no other node can be reached");

    /// <summary>
    /// Some nodes cannot copy from each other, because their ports are closed and no node can relay for them.
    /// </summary>
    public static readonly DiagnosticKind HoldersUnreachable =
        new("holders-unreachable", Attention, "nodes cannot reach each other");

    /// <summary>Several nodes are in the same place, such as one home, so their copies count as one.</summary>
    public static readonly DiagnosticKind SharedSubnet =
        new("shared-subnet", Attention, "several nodes count as one location");

    /// <summary>This node is blocked or not approved, so the network does not count its copies.</summary>
    public static readonly DiagnosticKind NotCounted = new("not-counted", Attention, "this node's copies do not count");

    /// <summary>The copies on some other nodes do not count, for example because those nodes await approval.</summary>
    public static readonly DiagnosticKind MembersWait = new("members-wait", Note, "some nodes' copies do not count");

    /// <summary>
    /// Two nodes were once in the same home. They still count as one location, although their addresses now differ.
    /// </summary>
    public static readonly DiagnosticKind SharedHome =
        new("shared-home", Note, "nodes that shared a home count as one");

    /// <summary>This node has the only key that can change the network's rules, and knows of no backup of it.</summary>
    public static readonly DiagnosticKind NoBackup = new("no-backup", Note, "the founder's key is in no backup");

    /// <summary>Models have too few copies, and the network has no other node that could store one.</summary>
    public static readonly DiagnosticKind NoSpareNode = new("no-spare-node", Attention, "a node's copies are missing");

    /// <summary>The network has grown, so you could raise the number of copies that it keeps of each model.</summary>
    public static readonly DiagnosticKind TargetLow = new("target-low", Note, "the nodes could hold more copies");

    /// <summary>You have acknowledged that the network has too few nodes for its target number of copies.</summary>
    public static readonly DiagnosticKind FewCopies = new("few-copies", Note, "you accepted that the network is small");

    /// <summary>You have acknowledged that this node is alone, so a model is lost if its disk fails.</summary>
    public static readonly DiagnosticKind SingleCopy =
        new("single-copy", Note, "you chose to keep one copy of each model");

    /// <summary>Other nodes run a newer version of WeightSwarm than this one.</summary>
    public static readonly DiagnosticKind OldVersion = new("old-version", Attention, "a newer version is available");

    /// <summary>A download that you started with <c>add</c> has failed, or is waiting for space.</summary>
    public static readonly DiagnosticKind ModelNotAdded =
        new("model-not-added", Attention, "a model could not be fetched") { IsWarning = true };

    /// <summary>The node repeatedly fails to check a source that you follow, or cannot read or save the rule.</summary>
    public static readonly DiagnosticKind FollowFailing =
        new("follow-failing", Attention, "a follow rule keeps failing");

    /// <summary>A follow rule skips models because its budget or the donated space is used up.</summary>
    public static readonly DiagnosticKind FollowLimited =
        new("follow-limited", Attention, "a follow rule is out of budget or space");

    /// <summary>
    /// A source that you follow has a release that could not be added, for example because it is gated.
    /// </summary>
    public static readonly DiagnosticKind FollowMissed =
        new("follow-missed", Attention, "a new release is not preserved");

    /// <summary>Too few nodes report that they store the small files of one commit, such as its config.json.</summary>
    public static readonly DiagnosticKind CommitAtRisk =
        new("commit-at-risk", Attention, "a commit has too few confirmed copies");

    /// <summary>This node stores a model's weights, but not the small files of one of its commits.</summary>
    public static readonly DiagnosticKind CommitMissing =
        new("commit-missing", Attention, "a commit's small files are missing");

    /// <summary>
    /// Your published site lists models that visitors cannot download, because the nodes that store them have closed
    /// ports.
    /// </summary>
    public static readonly DiagnosticKind VisitorsShutOut =
        new("visitors-shut-out", Attention, "visitors cannot download some models");

    /// <summary>The node cannot update the web site that you publish.</summary>
    public static readonly DiagnosticKind PublishFailing =
        new("publish-failing", Attention, "the published site is out of date");

    /// <summary>Other nodes have proposed models, which wait for you to accept or refuse them.</summary>
    public static readonly DiagnosticKind ProposalsWait =
        new("proposals-wait", Attention, "proposed models await your review");

    /// <summary>
    /// A model that this node stores was removed from the catalogue, so lost copies of it are no longer replaced.
    /// </summary>
    public static readonly DiagnosticKind ModelsWithdrawn =
        new("models-withdrawn", Attention, "a model on this node was withdrawn");

    /// <summary>
    /// The network lacks space for a copy, while some nodes still store withdrawn models. Their owners can delete
    /// those with <c>unshare --withdrawn</c>.
    /// </summary>
    public static readonly DiagnosticKind WithdrawnKept =
        new("withdrawn-kept", Note, "withdrawn models use needed space");

    /// <summary>
    /// Version 0.6 added older commits of your models to the catalogue without asking you. They may contain files that
    /// the authors deleted on purpose.
    /// </summary>
    public static readonly DiagnosticKind CommitsUnreviewed =
        new("commits-unreviewed", Attention, "commits were published without review");

    /// <summary>
    /// The node that created the network has been offline for over 30 days. Repairs continue, but the rules cannot
    /// change.
    /// </summary>
    public static readonly DiagnosticKind FounderAbsent =
        new("founder-absent", Attention, "the founder has been gone for 30 days");

    /// <summary>
    /// You have restored the founder's key. The node uses it once it has caught up with another node.
    /// </summary>
    public static readonly DiagnosticKind KeyWaiting = new("key-waiting", Note, "the imported key is not in use yet");

    /// <summary>
    /// A firewall or router blocks incoming connections to this node. It can still connect to nodes with open ports.
    /// </summary>
    public static readonly DiagnosticKind PortsClosed =
        new("ports-closed", Note, "other nodes cannot connect to this one");

    /// <summary>
    /// Only one node accepts incoming connections. If it fails, nodes in different homes lose contact.
    /// </summary>
    public static readonly DiagnosticKind OneOpenNode = new("one-open-node", Note, "only one node has open ports");

    /// <summary>This machine or its connection responds slowly, so the node pauses copying until it recovers.</summary>
    public static readonly DiagnosticKind MachineBusy =
        new("machine-busy", Note, "this machine is busy") { IsWarning = true };

    /// <summary>
    /// Many nodes went offline at the same time. For now, the node copies only models that are close to being lost.
    /// </summary>
    public static readonly DiagnosticKind ManyNodesGone =
        new("many-nodes-gone", Note, "many nodes went offline together") { IsWarning = true };

    /// <summary>Another node could not prove that it stores a copy, so that copy does not count.</summary>
    public static readonly DiagnosticKind AuditsFailed =
        new("audits-failed", Note, "copies on other nodes failed a check") { IsWarning = true };

    /// <summary>A download from the server that a model came from has failed. The node uses other sources.</summary>
    public static readonly DiagnosticKind OriginUnusable =
        new("origin-unusable", Note, "a model's download URL does not work") { IsWarning = true };

    /// <summary>A model was deleted, gated or changed on the server that it came from.</summary>
    public static readonly DiagnosticKind OriginChanged =
        new("origin-changed", Note, "a model has changed at its source");

    /// <summary>A model that you added lacks files that it needs in order to run.</summary>
    public static readonly DiagnosticKind ModelIncomplete =
        new("model-incomplete", Attention, "one of your models is missing files");

    /// <summary>A model needs another one that the network does not have, as an adapter needs its base model.</summary>
    public static readonly DiagnosticKind DependencyMissing =
        new("dependency-missing", Note, "a model cannot load without another");

    /// <summary>
    /// One of the daemon's background tasks keeps failing. The daemon retries it, and logs the error.
    /// </summary>
    public static readonly DiagnosticKind TaskFailing =
        new("task-failing", Attention, "a background task is failing") { IsWarning = true };

    /// <summary>People outside your network may be unable to get some models by name with <c>--anywhere</c>.</summary>
    public static readonly DiagnosticKind NotFindable =
        new("not-findable", Note, "models here are not findable by name");

    /// <summary>
    /// To stay within <c>limits.dht</c>, the node does not announce all of its models on BitTorrent's DHT. Your network
    /// is not affected.
    /// </summary>
    public static readonly DiagnosticKind DhtLimited = new("dht-limited", Note, "some models are not announced");

    /// <summary>
    /// This upgraded node has no <c>limits.dht</c>, and announcing its models takes more traffic than a new node
    /// allows.
    /// </summary>
    public static readonly DiagnosticKind DhtUnlimited = new("dht-unlimited", Note, "DHT traffic is not limited");

    /// <summary>
    /// Transfers and verification are paused, for example by <c>pause</c> or because the machine runs on battery.
    /// </summary>
    public static readonly DiagnosticKind Paused = new("paused", Note, "copying is paused");

    /// <summary>You asked for space back, but no other node can take this node's copies.</summary>
    public static readonly DiagnosticKind HandoverBlocked =
        new("handover-blocked", Attention, "no other node can take the copies");

    /// <summary>You ran <c>drain</c>, so the node is handing its copies over and takes no new ones.</summary>
    public static readonly DiagnosticKind Draining =
        new("draining", Note, "this node is handing its copies over") { IsWarning = true };

    /// <summary>
    /// Another node's owner wants space back. Unless the owner has set a deadline, that node keeps its copies until
    /// other nodes have proved theirs.
    /// </summary>
    public static readonly DiagnosticKind Handover = new("handover", Note, "other nodes are handing copies over");

    // The service. The CLI detects most of these itself.

    /// <summary>The daemon is stopped or has failed, so nothing is shared or monitored.</summary>
    public static readonly DiagnosticKind DaemonDown = new("daemon-down", Danger, "the daemon is not running");

    /// <summary>The daemon has not finished starting. Try again shortly.</summary>
    public static readonly DiagnosticKind DaemonStarting = new("daemon-starting", Attention, "the daemon is starting");

    /// <summary>The daemon is running, but does not answer commands.</summary>
    public static readonly DiagnosticKind DaemonUnresponsive =
        new("daemon-silent", Danger, "the daemon is not responding");

    /// <summary>Your user may not control the daemon. Use sudo, or join the group <c>weightswarm</c>.</summary>
    public static readonly DiagnosticKind NotPermitted =
        new("not-permitted", Attention, "you cannot control the daemon");

    /// <summary>An alert could not be delivered to one of your recipients.</summary>
    public static readonly DiagnosticKind NotificationFailed =
        new("not-told", Attention, "notifications cannot be delivered");

    /// <summary>The system service is not enabled, so it will not start after a reboot.</summary>
    public static readonly DiagnosticKind NotEnabled =
        new("not-enabled", Attention, "the service does not start at boot");

    /// <summary>A newer version is installed, but the daemon has not been restarted since.</summary>
    public static readonly DiagnosticKind OldDaemon =
        new("old-daemon", Attention, "the daemon is running an old version");

    // The configuration.

    /// <summary>
    /// The configuration has errors. A running daemon keeps its previous settings, and a stopped one cannot start.
    /// </summary>
    public static readonly DiagnosticKind ConfigurationRefused =
        new("configuration-refused", Attention, "the configuration has errors");

    /// <summary>The node could not create or join the network that its environment variables specify.</summary>
    public static readonly DiagnosticKind InviteNotUsed =
        new("invite-not-used", Attention, "the configured invite is ignored");

    /// <summary>A folder in the configuration could not be donated. The message says why.</summary>
    public static readonly DiagnosticKind DonationNotMade =
        new("donation-not-made", Attention, "a configured folder is not donated yet");

    /// <summary>
    /// The daemon cannot listen on an optional port, such as the gateway's. It still stores and shares models.
    /// </summary>
    public static readonly DiagnosticKind PortUnavailable =
        new("port-unavailable", Attention, "an optional port is unavailable");
}
