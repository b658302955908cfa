namespace WeightSwarm.Core.Common.Policies;

/// <summary>
/// How urgently a model slice needs another replica, most urgent first. The numbers appear in JSON, as "U0" to "U3".
/// </summary>
public enum RepairUrgency
{
    /// <summary>Most urgent: recently seen nodes store at most one replica of the slice.</summary>
    LastCopy = 0,
    /// <summary>Only two replicas, or fewer than a third of the target, are on recently seen nodes.</summary>
    FewCopies = 1,
    /// <summary>The slice has fewer replicas than its target.</summary>
    BelowTarget = 2,
    /// <summary>The slice has enough replicas, but they are not spread over failure domains as required.</summary>
    PoorSpread = 3,
    /// <summary>No repair is needed.</summary>
    None = 4,
}

/// <summary>The timers for fetching a missing replica at one <see cref="RepairUrgency"/>, in milliseconds.</summary>
/// <param name="ConfirmMs">How long a replica that may return must be missing before a node fetches it.</param>
/// <param name="StepMs">Further delay for each candidate node that rendezvous hashing ranks ahead of this one.</param>
/// <param name="ClaimTtlMs">How long a fetch claim (a node's announcement that it is downloading the slice) stays valid
/// without progress.</param>
public readonly record struct ReplicaFetchDelays(long ConfirmMs, long StepMs, long ClaimTtlMs)
{
    /// <summary>
    /// Maximum time for which a fetch claim stops other nodes from fetching the slice, so that faked progress cannot
    /// block a repair forever.
    /// </summary>
    public long MaxFetchMs => 12 * ClaimTtlMs;
}

/// <summary>
/// An immutable timing profile holding every network timer, in milliseconds. The network rules select it so that all
/// nodes agree. No timer is defined anywhere else.
/// </summary>
/// <param name="IsDrill">Whether the timers start with the values of <see cref="Drill"/> or of
/// <see cref="Real"/>.</param>
public sealed record TimingProfile(bool IsDrill)
{
    private const long Second = 1_000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour;

    // Has no init accessor, because a `with` expression would change it without changing the timers.
    /// <summary>Whether this is <see cref="Drill"/> or a local variant of it.</summary>
    public bool IsDrill { get; } = IsDrill;

    /// <summary>The profile's name: "real" for production or "drill" for demos and tests.</summary>
    public string Name => IsDrill ? "drill" : "real";
    /// <summary>Interval at which a node renews its records.</summary>
    public long LeaseRenewMs { get; init; } = IsDrill ? 10 * Second : Day;
    /// <summary>Lifetime of a node's records unless renewed.</summary>
    public long LeaseTtlMs { get; init; } = IsDrill ? 30 * Second : 72 * Hour;
    /// <summary>How long an offline node's replicas still count towards the target number of replicas.</summary>
    public long GraceMs { get; init; } = IsDrill ? 20 * Second : 72 * Hour;
    /// <summary>A replica counts as recently seen if its node was seen within this window.</summary>
    public long RecentMs { get; init; } = IsDrill ? 8 * Second : Day;
    /// <summary>The longest absence that is still an ordinary night.</summary>
    public long NightMs { get; init; } = IsDrill ? 6 * Second : 16 * Hour;
    /// <summary>A replica counts as online if its node was seen within this window.</summary>
    public long OnlineMs { get; init; } = IsDrill ? 3 * Second : 15 * Minute;
    /// <summary>Lifetime of a node's notice that it has stopped. It covers failure detection and clock skew.</summary>
    public long StopNoticeMs { get; init; } = IsDrill ? 30 * Second : 30 * Minute;

    /// <summary>Interval between liveness probes of a monitored node.</summary>
    public long ProbeMs { get; init; } = IsDrill ? Second : Minute;
    /// <summary>Number of consecutive failed liveness checks before a node is reported down.</summary>
    public int ProbeMisses { get; init; } = 3;
    /// <summary>Processing lag at which a node considers itself degraded.</summary>
    public long LagMs { get; init; } = Second;
    /// <summary>Interval between runs of the planner, which decides which replicas to fetch or delete.</summary>
    public long PlanMs { get; init; } = IsDrill ? Second : Minute;
    /// <summary>Time without data after which other fetches go first.</summary>
    public long SilentFetchMs { get; init; } = IsDrill ? 5 * Second : 30 * Second;
    /// <summary>
    /// Delay between announcing the intent to delete a replica and asking the other nodes to prove that they store
    /// theirs (W in the safety proof in docs/internals/deletion.md).
    /// </summary>
    public long ReleaseWaitMs { get; init; } = IsDrill ? 3 * Second : 30 * Minute;
    /// <summary>
    /// How long another node's proof that it stores a model slice stays valid. This node may delete its own replica
    /// only while it has valid proofs (R in docs/internals/deletion.md).
    /// </summary>
    public long ProofValidityMs { get; init; } = IsDrill ? 2 * Second : Minute;
    /// <summary>
    /// Lifetime of an announced intent to delete a replica. Exceeds the sum of <see cref="ReleaseWaitMs"/>,
    /// <see cref="ProofValidityMs"/> and the clock skew.
    /// </summary>
    public long IntentTtlMs { get; init; } = IsDrill ? 20 * Second : 2 * Hour;
    /// <summary>Backoff before retrying an abandoned replica deletion; the actual wait is 1 to 2 times this.</summary>
    public long ReleaseBackoffMs { get; init; } = IsDrill ? 3 * Second : 6 * Hour;
    /// <summary>Maximum random delay before starting to delete a replica because its disk space is needed.</summary>
    public long ReleaseStepMs { get; init; } = IsDrill ? Second : 10 * Minute;
    /// <summary>Maximum random delay before starting to delete a replica that exceeds the target count.</summary>
    public long ReleaseJitterMs { get; init; } = IsDrill ? 2 * Second : Hour;
    /// <summary>How long a model slice must have more replicas than its target before one is deleted.</summary>
    public long SurplusMs { get; init; } = IsDrill ? 5 * Second : 7 * Day;
    /// <summary>How long a copy keeps its space while the nodes that should make room for it release nothing.</summary>
    public long AwaitRoomMs { get; init; } = IsDrill ? Minute : 72 * Hour;
    /// <summary>Time after a catalogue entry changes during which its surplus replicas are not deleted.</summary>
    public long EntrySettleMs { get; init; } = IsDrill ? 10 * Second : 30 * Day;
    /// <summary>
    /// How long surplus replicas are kept after someone other than the network's founder changes a model's catalogue
    /// entry. Long enough for the founder to notice a stolen key. A model also follows older ones with as many
    /// replicas until it has been in the catalogue for this long.
    /// </summary>
    public long CuratorSettleMs { get; init; } = IsDrill ? 30 * Second : 90 * Day;
    /// <summary>Interval between audits of each replica.</summary>
    public long AuditMs { get; init; } = IsDrill ? 10 * Second : Day;
    /// <summary>Base timeout of an audit challenge; the transfer time of its bytes is added.</summary>
    public long AuditTimeoutMs { get; init; } = IsDrill ? 5 * Second : 30 * Second;
    /// <summary>
    /// Delay before re-auditing a node that denied having a model slice. Long enough for a node to start up, and for
    /// its announcement that it no longer has the slice to arrive.
    /// </summary>
    public long AuditConfirmMs { get; init; } = IsDrill ? 11 * Second : 15 * Minute;
    /// <summary>
    /// Mean time between two nodes' turns to audit a new holding in a large network. It is about as long as the first
    /// result takes to reach the others.
    /// </summary>
    public long AuditTurnMs { get; init; } = IsDrill ? Second / 5 : 2 * Second;

    /// <summary>Initial backoff after an audit that brought no proof; doubles each time.</summary>
    public long AuditRetryMs { get; init; } = IsDrill ? Second / 4 : 15 * Second;

    /// <summary>Minimum interval between a node's reports of the passed audits that others are waiting for.</summary>
    public long PromptReportGapMs { get; init; } = IsDrill ? Second / 4 : 10 * Second;

    /// <summary>How long a removed replica's data stays in the trash before it is deleted.</summary>
    public long TrashMs { get; init; } = IsDrill ? Minute : 7 * Day;
    /// <summary>Approximate time that background verification takes to re-read every stored byte.</summary>
    public long ScrubMs { get; init; } = IsDrill ? 5 * Minute : 30 * Day;
    /// <summary>
    /// Period after startup in which a node is still discovering its peers, so it neither audits them nor reports them
    /// down.
    /// </summary>
    public long StartupQuietMs { get; init; } = IsDrill ? 3 * Second : 5 * Minute;
    /// <summary>Time offline after which a node, and every replica on it, is considered lost.</summary>
    public long LostMs { get; init; } = IsDrill ? 5 * Minute : 30 * Day;
    /// <summary>
    /// How long a new node remains untrusted. Applies only with <see cref="FailureDomainRule.Subnet"/>.
    /// </summary>
    public long ProbationMs { get; init; } = IsDrill ? 210 * Second : 21 * Day;
    /// <summary>Period after joining a network during which a node trusts newly seen peers immediately.</summary>
    public long SettleMs { get; init; } = IsDrill ? 10 * Second : Day;
    /// <summary>Maximum clock skew between two nodes before records are rejected.</summary>
    public long ClockSkewMs { get; init; } = IsDrill ? 5 * Second : 10 * Minute;
    /// <summary>
    /// Time window of the moving average of the number of recently seen nodes. A sharp drop below that average is
    /// treated as a mass outage.
    /// </summary>
    public long BreakerWindowMs { get; init; } = IsDrill ? Minute : 3 * Day;
    /// <summary>Interval between anti-entropy rounds with each neighbour.</summary>
    public long ReconcileMs { get; init; } = IsDrill ? 5 * Second : 5 * Minute;
    /// <summary>Interval between anti-entropy rounds with a uniformly random member.</summary>
    public long ReconcileFarMs { get; init; } = IsDrill ? 15 * Second : 15 * Minute;
    /// <summary>Minimum interval between a node's announcements of which slices of a model it stores.</summary>
    public long HoldingGapMs { get; init; } = IsDrill ? Second / 4 : Minute;

    /// <summary>Interval at which a node notices new attached commits.</summary>
    public long CommitPollMs { get; init; } = IsDrill ? Second / 2 : 5 * Second;

    /// <summary>Maximum backoff between a holder's attempts to fetch an attached commit.</summary>
    public long MaxCommitRetryMs { get; init; } = IsDrill ? 5 * Second : 5 * Minute;

    /// <summary>How long the holders have to fetch and report a new commit before its absence is a problem.</summary>
    public long CommitSpreadMs { get; init; } = IsDrill ? 5 * Second : 5 * Minute;

    /// <summary>Interval between checks that the files of attached commits still exist.</summary>
    public long CommitRecountMs { get; init; } = IsDrill ? 10 * Second : Day;
    /// <summary>Initial backoff after a failure to fetch an attached commit; doubles each time.</summary>
    public long CommitRetryMs { get; init; } = IsDrill ? Second / 2 : 5 * Second;
    /// <summary>Delay after repeated failures to fetch a commit of a model that this node does not store.</summary>
    public long SpareCommitRetryMs { get; init; } = IsDrill ? 10 * Second : Day;
    /// <summary>Interval between attempts to get the commit proofs that a node still lacks.</summary>
    public long CommitProofRetryMs { get; init; } = IsDrill ? 5 * Second : 5 * Minute;
    /// <summary>How long the endpoint waits for a proof. It is short, because clients can load without one.</summary>
    public long CommitProofWaitMs { get; init; } = 2 * Second;
    /// <summary>Interval at which a node looks for catalogue records that it must sign or renew.</summary>
    public long CataloguePollMs { get; init; } = IsDrill ? Second : Minute;
    /// <summary>Interval at which a node looks for withdrawn models to delete.</summary>
    public long WithdrawalPollMs { get; init; } = IsDrill ? 5 * Second : 5 * Minute;
    /// <summary>How long a fetch tries the holders alone before it may use the download origin too.</summary>
    public long HolderHeadStartMs { get; init; } = IsDrill ? 5 * Second : 3 * Second / 2;
    /// <summary>Initial backoff for a failing download origin; doubles with each failure.</summary>
    public long OriginRetryMs { get; init; } = IsDrill ? Second / 10 : Second;
    /// <summary>Maximum backoff for a download origin, unless it requests a longer one.</summary>
    public long MaxOriginRetryMs { get; init; } = IsDrill ? 2 * Second : 15 * Minute;
    /// <summary>Interval at which a download from a hub saves its progress; a crash loses no more.</summary>
    public long DownloadSaveMs { get; init; } = IsDrill ? Second / 5 : 30 * Second;
    /// <summary>Time without data after which a transfer from a download origin counts as stalled.</summary>
    public long OriginStallMs { get; init; } = IsDrill ? Second : 20 * Second;
    /// <summary>The longest backoff during which a download origin still counts as usable.</summary>
    public long OriginWaitMs { get; init; } = IsDrill ? Second : 20 * Second;
    /// <summary>How long a download origin is avoided after it sent files that do not match the model.</summary>
    public long OriginDistrustMs { get; init; } = IsDrill ? 5 * Minute : Day;
    /// <summary>Approximate interval between a node's checks that a model is still at its download origin.</summary>
    public long OriginCheckMs { get; init; } = IsDrill ? 5 * Second : 7 * Day;
    /// <summary>
    /// Staggers the nodes that check whether a model is still at its download origin: each delays its first check by
    /// this long times its position among them. Also the minimum interval between one node's checks.
    /// </summary>
    public long OriginStepMs { get; init; } = IsDrill ? Second : Hour;
    /// <summary>Interval between checks of a followed organisation or collection for new releases.</summary>
    public long FollowMs { get; init; } = IsDrill ? 5 * Second : 5 * Minute;
    /// <summary>Length of a curator's turn to publish. It must cover storing a model and gossiping its entry.</summary>
    public long PublishingTurnMs { get; init; } = IsDrill ? 5 * Second : 10 * Second;
    /// <summary>Interval between periodic ticks of the protocol state machine.</summary>
    public long TickMs { get; init; } = IsDrill ? Second / 10 : Second;
    /// <summary>Initial backoff after a failed dial; doubles each time, up to 16 times this value.</summary>
    public long DialRetryMs { get; init; } = IsDrill ? Second / 2 : 15 * Second;
    /// <summary>Minimum interval between a node's announcements of new records, which are batched in between.</summary>
    public long AnnounceMs { get; init; } = IsDrill ? Second / 10 : Second / 4;
    /// <summary>Delay before requesting a record that was announced but not received.</summary>
    public long GraftMs { get; init; } = Second / 2;
    /// <summary>Delay before requesting a missing record from the next peer that announced it.</summary>
    public long GraftRetryMs { get; init; } = Second / 4;
    /// <summary>Time without incoming data after which a restore fails.</summary>
    public long RestoreTimeoutMs { get; init; } = IsDrill ? 10 * Second : 2 * Minute;
    /// <summary>How long a download waits for direct data from a holder behind NAT before it opens a tunnel.</summary>
    public long TunnelDelayMs { get; init; } = IsDrill ? 2 * Second : 5 * Second;
    /// <summary>
    /// Like <see cref="TunnelDelayMs"/>, for a holder that accepts gossip connections. It is longer, because such a
    /// holder nearly always accepts BitTorrent too. Both are well below <see cref="RestoreTimeoutMs"/>.
    /// </summary>
    public long DialableTunnelDelayMs { get; init; } = IsDrill ? 5 * Second : 15 * Second;
    /// <summary>The fetch timers for <see cref="RepairUrgency.LastCopy"/>: at most one replica is left.</summary>
    public ReplicaFetchDelays LastCopy { get; init; } = IsDrill
        ? new(ConfirmMs: 0, StepMs: Second, ClaimTtlMs: 10 * Second)
        : new(ConfirmMs: 0, StepMs: 10 * Second, ClaimTtlMs: 5 * Minute);
    /// <summary>The fetch timers for <see cref="RepairUrgency.FewCopies"/>: few replicas are left.</summary>
    public ReplicaFetchDelays FewCopies { get; init; } = IsDrill
        ? new(ConfirmMs: Second / 2, StepMs: Second, ClaimTtlMs: 20 * Second)
        : new(ConfirmMs: Minute, StepMs: 30 * Second, ClaimTtlMs: 30 * Minute);
    /// <summary>The fetch timers for <see cref="RepairUrgency.BelowTarget"/>: the slice is below its target.</summary>
    public ReplicaFetchDelays BelowTarget { get; init; } = IsDrill
        ? new(ConfirmMs: Second, StepMs: 2 * Second, ClaimTtlMs: 30 * Second)
        : new(ConfirmMs: 10 * Minute, StepMs: 90 * Second, ClaimTtlMs: Day);
    /// <summary>The fetch timers for <see cref="RepairUrgency.PoorSpread"/>: the replicas are badly spread.</summary>
    public ReplicaFetchDelays PoorSpread { get; init; } = IsDrill
        ? new(ConfirmMs: 10 * Second, StepMs: 5 * Second, ClaimTtlMs: 30 * Second)
        : new(ConfirmMs: Day, StepMs: Hour, ClaimTtlMs: Day);

    /// <summary>
    /// Returns the delays before fetching a missing replica at an urgency. <see cref="RepairUrgency.None"/> gets those
    /// of the lowest urgency, <see cref="PoorSpread"/>.
    /// </summary>
    public ReplicaFetchDelays GetFetchDelays(RepairUrgency urgency) => urgency switch
    {
        RepairUrgency.LastCopy => LastCopy,
        RepairUrgency.FewCopies => FewCopies,
        RepairUrgency.BelowTarget => BelowTarget,
        _ => PoorSpread,
    };

    /// <summary>The profile for production networks.</summary>
    public static TimingProfile Real { get; } = new(IsDrill: false);

    /// <summary>The profile for demos and tests on one machine: the same rules with much shorter intervals.</summary>
    public static TimingProfile Drill { get; } = new(IsDrill: true);

    /// <summary>
    /// <see cref="Drill"/> with stall timeouts that a busy machine does not reach. Other nodes do not depend on them,
    /// so one node may use this profile locally. It is never part of the network rules.
    /// </summary>
    public static TimingProfile DrillWithLongTimeouts { get; } = Drill with
    {
        HolderHeadStartMs = 15 * Second,
        OriginStallMs = Real.OriginStallMs,
        RestoreTimeoutMs = Minute,
        CommitProofWaitMs = 20 * Second,
    };

    /// <summary>Returns the profile with this name, or null.</summary>
    public static TimingProfile? FindByName(string name) => name switch { "real" => Real, "drill" => Drill, _ => null };
}
