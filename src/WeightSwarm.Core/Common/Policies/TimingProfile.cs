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
/// <param name="ConfirmMs">How long a replica must be missing before any node fetches it.</param>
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
public sealed record TimingProfile
{
    private const long Second = 1_000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour;

    /// <summary>The profile's name: "real" for production or "drill" for demos and tests.</summary>
    public required string Name { get; init; }
    /// <summary>Interval at which a node renews its records.</summary>
    public required long LeaseRenewMs { get; init; }
    /// <summary>Lifetime of a node's records unless renewed.</summary>
    public required long LeaseTtlMs { get; init; }
    /// <summary>How long an offline node's replicas still count towards the target number of replicas.</summary>
    public required long GraceMs { get; init; }
    /// <summary>A replica counts as recently seen if its node was seen within this window.</summary>
    public required long RecentMs { get; init; }
    /// <summary>The longest absence that is still an ordinary night.</summary>
    public required long NightMs { get; init; }
    /// <summary>A replica counts as online if its node was seen within this window.</summary>
    public required long OnlineMs { get; init; }
    /// <summary>Lifetime of a node's notice that it has stopped. It covers failure detection and clock skew.</summary>
    public required long StopNoticeMs { get; init; }

    /// <summary>Interval between liveness probes of a monitored node.</summary>
    public required long ProbeMs { get; init; }
    /// <summary>Number of consecutive failed liveness checks before a node is reported down.</summary>
    public required int ProbeMisses { get; init; }
    /// <summary>Processing lag at which a node considers itself degraded.</summary>
    public required long LagMs { get; init; }
    /// <summary>Interval between runs of the planner, which decides which replicas to fetch or delete.</summary>
    public required long PlanMs { get; init; }
    /// <summary>Time without data after which other fetches go first.</summary>
    public required long SilentFetchMs { get; init; }
    /// <summary>
    /// Delay between announcing the intent to delete a replica and asking the other nodes to prove that they store
    /// theirs (W in the safety proof in docs/internals/deletion.md).
    /// </summary>
    public required long ReleaseWaitMs { get; init; }
    /// <summary>
    /// How long another node's proof that it stores a model slice stays valid. This node may delete its own replica
    /// only while it has valid proofs (R in docs/internals/deletion.md).
    /// </summary>
    public required long ProofValidityMs { get; init; }
    /// <summary>
    /// Lifetime of an announced intent to delete a replica. Exceeds the sum of <see cref="ReleaseWaitMs"/>,
    /// <see cref="ProofValidityMs"/> and the clock skew.
    /// </summary>
    public required long IntentTtlMs { get; init; }
    /// <summary>Backoff before retrying an abandoned replica deletion; the actual wait is 1 to 2 times this.</summary>
    public required long ReleaseBackoffMs { get; init; }
    /// <summary>Maximum random delay before starting to delete a replica because its disk space is needed.</summary>
    public required long ReleaseStepMs { get; init; }
    /// <summary>Maximum random delay before starting to delete a replica that exceeds the target count.</summary>
    public required long ReleaseJitterMs { get; init; }
    /// <summary>How long a model slice must have more replicas than its target before one is deleted.</summary>
    public required long SurplusMs { get; init; }
    /// <summary>Time after a catalogue entry changes during which its surplus replicas are not deleted.</summary>
    public required long EntrySettleMs { get; init; }
    /// <summary>
    /// How long surplus replicas are kept after someone other than the network's founder changes a model's catalogue
    /// entry. Long enough for the founder to notice a stolen key. A model also follows older ones with as many
    /// replicas until it has been in the catalogue for this long.
    /// </summary>
    public required long CuratorSettleMs { get; init; }
    /// <summary>Interval between audits of each replica.</summary>
    public required long AuditMs { get; init; }
    /// <summary>Base timeout of an audit challenge; the transfer time of its bytes is added.</summary>
    public required long AuditTimeoutMs { get; init; }
    /// <summary>
    /// Delay before re-auditing a node that denied having a model slice. Long enough for a node to start up, and for
    /// its announcement that it no longer has the slice to arrive.
    /// </summary>
    public required long AuditConfirmMs { get; init; }
    /// <summary>
    /// Interval between timed audits, in which a peer has a deadline to hash part of a slice that the auditing node
    /// also stores.
    /// </summary>
    public required long TimedChallengeMs { get; init; }
    /// <summary>How long a removed replica's data stays in the trash before it is deleted.</summary>
    public required long TrashMs { get; init; }
    /// <summary>Approximate time that background verification takes to re-read every stored byte.</summary>
    public required long ScrubMs { get; init; }
    /// <summary>
    /// Period after startup in which a node is still discovering its peers, so it neither audits them nor reports them
    /// down.
    /// </summary>
    public required long StartupQuietMs { get; init; }
    /// <summary>Time offline after which a node, and every replica on it, is considered lost.</summary>
    public required long LostMs { get; init; }
    /// <summary>
    /// How long a new node remains untrusted. Applies only with <see cref="FailureDomainRule.Subnet"/>.
    /// </summary>
    public required long ProbationMs { get; init; }
    /// <summary>Period after joining a network during which a node trusts newly seen peers immediately.</summary>
    public required long SettleMs { get; init; }
    /// <summary>Maximum clock skew between two nodes before records are rejected.</summary>
    public required long ClockSkewMs { get; init; }
    /// <summary>
    /// Time window of the moving average of the number of recently seen nodes. A sharp drop below that average is
    /// treated as a mass outage.
    /// </summary>
    public required long BreakerWindowMs { get; init; }
    /// <summary>Interval between anti-entropy rounds with each neighbour.</summary>
    public required long ReconcileMs { get; init; }
    /// <summary>Interval between anti-entropy rounds with a uniformly random member.</summary>
    public required long ReconcileFarMs { get; init; }
    /// <summary>Minimum interval between a node's announcements of which slices of a model it stores.</summary>
    public required long HoldingGapMs { get; init; }

    /// <summary>Interval at which a node notices new attached commits.</summary>
    public required long CommitPollMs { get; init; }

    /// <summary>Maximum backoff between a holder's attempts to fetch an attached commit.</summary>
    public required long MaxCommitRetryMs { get; init; }

    /// <summary>How long the holders have to fetch and report a new commit before its absence is a problem.</summary>
    public required long CommitSpreadMs { get; init; }

    /// <summary>Interval between checks that the files of attached commits still exist.</summary>
    public required long CommitRecountMs { get; init; }
    /// <summary>Initial backoff after a failure to fetch an attached commit; doubles each time.</summary>
    public required long CommitRetryMs { get; init; }
    /// <summary>Delay after repeated failures to fetch a commit of a model that this node does not store.</summary>
    public required long SpareCommitRetryMs { get; init; }
    /// <summary>Interval between attempts to get the commit proofs that a node still lacks.</summary>
    public required long CommitProofRetryMs { get; init; }
    /// <summary>How long the endpoint waits for a proof. It is short, because clients can load without one.</summary>
    public required long CommitProofWaitMs { get; init; }
    /// <summary>Interval at which a node looks for catalogue records that it must sign or renew.</summary>
    public required long CataloguePollMs { get; init; }
    /// <summary>Interval at which a node looks for withdrawn models to delete.</summary>
    public required long WithdrawalPollMs { get; init; }
    /// <summary>How long a fetch tries the holders alone before it may use the download origin too.</summary>
    public required long HolderHeadStartMs { get; init; }
    /// <summary>Initial backoff for a failing download origin; doubles with each failure.</summary>
    public required long OriginRetryMs { get; init; }
    /// <summary>Maximum backoff for a download origin, unless it requests a longer one.</summary>
    public required long MaxOriginRetryMs { get; init; }
    /// <summary>Time without data after which a transfer from a download origin counts as stalled.</summary>
    public required long OriginStallMs { get; init; }
    /// <summary>The longest backoff during which a download origin still counts as usable.</summary>
    public required long OriginWaitMs { get; init; }
    /// <summary>How long a download origin is avoided after it sent files that do not match the model.</summary>
    public required long OriginDistrustMs { get; init; }
    /// <summary>Approximate interval between a node's checks that a model is still at its download origin.</summary>
    public required long OriginCheckMs { get; init; }
    /// <summary>
    /// Staggers the nodes that check whether a model is still at its download origin: each delays its first check by
    /// this long times its position among them. Also the minimum interval between one node's checks.
    /// </summary>
    public required long OriginStepMs { get; init; }
    /// <summary>Interval between checks of a followed organisation or collection for new releases.</summary>
    public required long FollowMs { get; init; }
    /// <summary>Length of a curator's turn to publish. It must cover storing a model and gossiping its entry.</summary>
    public required long PublishingTurnMs { get; init; }
    /// <summary>Interval between periodic ticks of the protocol state machine.</summary>
    public required long TickMs { get; init; }
    /// <summary>Initial backoff after a failed dial; doubles each time, up to 16 times this value.</summary>
    public required long DialRetryMs { get; init; }
    /// <summary>Minimum interval between a node's announcements of new records, which are batched in between.</summary>
    public required long AnnounceMs { get; init; }
    /// <summary>Delay before requesting a record that was announced but not received.</summary>
    public required long GraftMs { get; init; }
    /// <summary>Delay before requesting a missing record from the next peer that announced it.</summary>
    public required long GraftRetryMs { get; init; }
    /// <summary>Time without incoming data after which a restore fails.</summary>
    public required long RestoreTimeoutMs { get; init; }
    /// <summary>How long a download waits for direct data from a holder behind NAT before it opens a tunnel.</summary>
    public required long TunnelDelayMs { get; init; }
    /// <summary>
    /// Like <see cref="TunnelDelayMs"/>, for a holder that accepts gossip connections. It is longer, because such a
    /// holder nearly always accepts BitTorrent too. Both are well below <see cref="RestoreTimeoutMs"/>.
    /// </summary>
    public required long DialableTunnelDelayMs { get; init; }
    /// <summary>The fetch timers for <see cref="RepairUrgency.LastCopy"/>: at most one replica is left.</summary>
    public required ReplicaFetchDelays LastCopy { get; init; }
    /// <summary>The fetch timers for <see cref="RepairUrgency.FewCopies"/>: few replicas are left.</summary>
    public required ReplicaFetchDelays FewCopies { get; init; }
    /// <summary>The fetch timers for <see cref="RepairUrgency.BelowTarget"/>: the slice is below its target.</summary>
    public required ReplicaFetchDelays BelowTarget { get; init; }
    /// <summary>The fetch timers for <see cref="RepairUrgency.PoorSpread"/>: the replicas are badly spread.</summary>
    public required ReplicaFetchDelays PoorSpread { get; init; }

    /// <summary>Whether this is <see cref="Drill"/> or a local variant of it.</summary>
    public bool IsDrill => Name == Drill.Name;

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
    public static TimingProfile Real { get; } = new()
    {
        Name = "real",
        LeaseRenewMs = Day,
        LeaseTtlMs = 72 * Hour,
        GraceMs = 72 * Hour,
        RecentMs = Day,
        NightMs = 16 * Hour,
        OnlineMs = 15 * Minute,
        StopNoticeMs = 30 * Minute,
        ProbeMs = Minute,
        ProbeMisses = 3,
        LagMs = Second,
        PlanMs = Minute,
        SilentFetchMs = 30 * Second,
        ReleaseWaitMs = 30 * Minute,
        ProofValidityMs = Minute,
        IntentTtlMs = 2 * Hour,
        ReleaseBackoffMs = 6 * Hour,
        ReleaseStepMs = 10 * Minute,
        ReleaseJitterMs = Hour,
        SurplusMs = 7 * Day,
        EntrySettleMs = 30 * Day,
        CuratorSettleMs = 90 * Day,
        AuditMs = Day,
        AuditTimeoutMs = 30 * Second,
        AuditConfirmMs = 15 * Minute,
        TimedChallengeMs = 30 * Day,
        TrashMs = 7 * Day,
        ScrubMs = 30 * Day,
        StartupQuietMs = 5 * Minute,
        LostMs = 30 * Day,
        ProbationMs = 21 * Day,
        SettleMs = Day,
        ClockSkewMs = 10 * Minute,
        BreakerWindowMs = 3 * Day,
        ReconcileMs = 5 * Minute,
        ReconcileFarMs = 15 * Minute,
        HoldingGapMs = Minute,
        CommitPollMs = 5 * Second,
        MaxCommitRetryMs = 5 * Minute,
        CommitSpreadMs = 5 * Minute,
        CommitRecountMs = Day,
        CommitRetryMs = 5 * Second,
        SpareCommitRetryMs = Day,
        CommitProofRetryMs = 5 * Minute,
        CommitProofWaitMs = 2 * Second,
        CataloguePollMs = Minute,
        WithdrawalPollMs = 5 * Minute,
        HolderHeadStartMs = 15 * Second,
        OriginRetryMs = Second,
        MaxOriginRetryMs = 15 * Minute,
        OriginStallMs = 20 * Second,
        OriginWaitMs = 20 * Second,
        OriginDistrustMs = Day,
        OriginCheckMs = 7 * Day,
        OriginStepMs = Hour,
        FollowMs = 5 * Minute,
        PublishingTurnMs = 10 * Second,
        TickMs = Second,
        DialRetryMs = 15 * Second,
        AnnounceMs = Second / 4,
        GraftMs = Second / 2,
        GraftRetryMs = Second / 4,
        RestoreTimeoutMs = 2 * Minute,
        TunnelDelayMs = 5 * Second,
        DialableTunnelDelayMs = 15 * Second,
        LastCopy = new ReplicaFetchDelays(0, 10 * Second, 5 * Minute),
        FewCopies = new ReplicaFetchDelays(Minute, 30 * Second, 30 * Minute),
        BelowTarget = new ReplicaFetchDelays(10 * Minute, 90 * Second, Day),
        PoorSpread = new ReplicaFetchDelays(Day, Hour, Day),
    };

    /// <summary>The profile for demos and tests on one machine: the same rules with much shorter intervals.</summary>
    public static TimingProfile Drill { get; } = new()
    {
        Name = "drill",
        LeaseRenewMs = 10 * Second,
        LeaseTtlMs = 30 * Second,
        GraceMs = 20 * Second,
        RecentMs = 8 * Second,
        NightMs = 6 * Second,
        OnlineMs = 3 * Second,
        StopNoticeMs = 30 * Second,
        ProbeMs = Second,
        ProbeMisses = 3,
        LagMs = Second,
        PlanMs = Second,
        SilentFetchMs = 5 * Second,
        ReleaseWaitMs = 3 * Second,
        ProofValidityMs = 2 * Second,
        IntentTtlMs = 20 * Second,
        ReleaseBackoffMs = 3 * Second,
        ReleaseStepMs = Second,
        ReleaseJitterMs = 2 * Second,
        SurplusMs = 5 * Second,
        EntrySettleMs = 10 * Second,
        CuratorSettleMs = 30 * Second,
        AuditMs = 10 * Second,
        AuditTimeoutMs = 5 * Second,
        AuditConfirmMs = 11 * Second,
        TimedChallengeMs = Minute,
        TrashMs = Minute,
        ScrubMs = 5 * Minute,
        StartupQuietMs = 3 * Second,
        LostMs = 5 * Minute,
        ProbationMs = 210 * Second,
        SettleMs = 10 * Second,
        ClockSkewMs = 5 * Second,
        BreakerWindowMs = Minute,
        ReconcileMs = 5 * Second,
        ReconcileFarMs = 15 * Second,
        HoldingGapMs = Second / 4,
        CommitPollMs = Second / 2,
        MaxCommitRetryMs = 5 * Second,
        CommitSpreadMs = 5 * Second,
        CommitRecountMs = 10 * Second,
        CommitRetryMs = Second / 2,
        SpareCommitRetryMs = 10 * Second,
        CommitProofRetryMs = 5 * Second,
        CommitProofWaitMs = 2 * Second,
        CataloguePollMs = Second,
        WithdrawalPollMs = 5 * Second,
        HolderHeadStartMs = 5 * Second,
        OriginRetryMs = Second / 10,
        MaxOriginRetryMs = 2 * Second,
        OriginStallMs = Second,
        OriginWaitMs = Second,
        OriginDistrustMs = 5 * Minute,
        OriginCheckMs = 5 * Second,
        OriginStepMs = Second,
        FollowMs = 5 * Second,
        PublishingTurnMs = 5 * Second,
        TickMs = Second / 10,
        DialRetryMs = Second / 2,
        AnnounceMs = Second / 10,
        GraftMs = Second / 2,
        GraftRetryMs = Second / 4,
        RestoreTimeoutMs = 10 * Second,
        TunnelDelayMs = 2 * Second,
        DialableTunnelDelayMs = 5 * Second,
        LastCopy = new ReplicaFetchDelays(0, Second, 10 * Second),
        FewCopies = new ReplicaFetchDelays(Second / 2, Second, 20 * Second),
        BelowTarget = new ReplicaFetchDelays(Second, 2 * Second, 30 * Second),
        PoorSpread = new ReplicaFetchDelays(10 * Second, 5 * Second, 30 * Second),
    };

    /// <summary>
    /// <see cref="Drill"/> with stall timeouts that a busy machine does not reach. Other nodes do not depend on them,
    /// so one node may use this profile locally. It is never part of the network rules.
    /// </summary>
    public static TimingProfile DrillWithLongTimeouts { get; } =
        Drill with { OriginStallMs = Real.OriginStallMs, RestoreTimeoutMs = Minute, CommitProofWaitMs = 20 * Second };

    /// <summary>Returns the profile with this name, or null.</summary>
    public static TimingProfile? FindByName(string name) => name switch { "real" => Real, "drill" => Drill, _ => null };
}
