namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A key or key prefix of the <c>meta</c> table. Only this class can create one, so each says how it is
/// <see cref="Kept"/>. The names are part of the stored format.
/// </summary>
internal sealed class MetaKey
{
    // Must come first, because the initialisers below add to it.
    private static readonly List<MetaKey> _declared = [];

    // The owner's settings.
    public static readonly MetaKey NodeName = Key("node_name", Kept.AsSetting);
    public static readonly MetaKey TrafficCap = Key("traffic_cap", Kept.AsSetting);
    public static readonly MetaKey SingleCopyNetwork = Key("single_copy_network", Kept.AsSetting);
    public static readonly MetaKey FewCopies = Key("few_copies", Kept.AsSetting);
    public static readonly MetaKey BlockedNodes = Key("blocked_nodes", Kept.AsSetting);
    public static readonly MetaKey Site = Key("kept_site", Kept.AsSetting);
    public static readonly MetaKey SiteNetworks = Key("kept_site_networks", Kept.AsSetting);
    public static readonly MetaKey DonationDeclined = Key("donation_declined", Kept.AsSetting);
    public static readonly MetaKey Pinned = Prefix("pinned:", Kept.AsSetting);
    public static readonly MetaKey DeclinedHash = Prefix("declined-hash:", Kept.AsSetting);
    public static readonly MetaKey PausedUntil = Key("paused_until_ms", Kept.AsDecision);
    public static readonly MetaKey PausedFor = Key("paused_for_ms", Kept.AsDecision);
    public static readonly MetaKey FindableNode = Key("findable_node", Kept.AsDecision);
    public static readonly MetaKey DhtLimitedNode = Key("dht_limited_node", Kept.AsDecision);
    public static readonly MetaKey Housemates = Key("housemates", Kept.AsDecision);
    public static readonly MetaKey HostNames = Prefix("host_names.", Kept.AsDecision);

    // On an intact node, an old list would share a model again, or give up copies that were added since.
    public static readonly MetaKey Unshared = Prefix("unshared:", Kept.AsDecision);

    // The configuration that has been applied, and must not undo a later command.
    public static readonly MetaKey ConfiguredInvite = Prefix("configured-invite:", Kept.AsDecision);
    public static readonly MetaKey ConfiguredQuota = Prefix("configured-donation:", Kept.AsDecision);
    public static readonly MetaKey VariableSize = Prefix("donation-variable:size:", Kept.AsDecision);
    public static readonly MetaKey VariableSuperseded = Prefix("donation-variable:superseded:", Kept.AsDecision);
    public static readonly MetaKey Share = Prefix("donation-variable:share:", Kept.AsKnowledge);
    public static readonly MetaKey ShareBytes = Prefix("donation-variable:share-bytes:", Kept.AsKnowledge);

    // The progress of a restore.
    public static readonly MetaKey DonationsRestored = Key("donations_restored", Kept.OnThisMachine);
    public static readonly MetaKey BackedUpQuotas = Key("backed_up_quotas", Kept.InBackup);
    public static readonly MetaKey SizeAtRestore = Prefix("size_at_restore:", Kept.AsDecision);
    public static readonly MetaKey MembershipRestored = Key("membership_restored", Kept.OnThisMachine);
    public static readonly MetaKey MembershipAsOf = Key("membership_as_of_ms", Kept.AsDecision);
    public static readonly MetaKey CaughtUpAfterRestore = Key("caught_up_after_restore_ms", Kept.BySalvage);

    // The hubs that the owner chose, and the proposals that the owner saw.
    public static readonly MetaKey AdoptionHub = Key("adoption_hub", Kept.AsKnowledge);
    public static readonly MetaKey HistoryHub = Prefix("history_hub:", Kept.AsKnowledge);
    public static readonly MetaKey Reviewed = Prefix("reviewed:", Kept.AsKnowledge);

    // The audit of what version 0.6 published. Its evidence expires, so it cannot be repeated.
    public static readonly MetaKey UnreviewedCommits = Key("unreviewed_commits", Kept.AsKnowledge);

    // Evidence that a model needed a login, which its hub may no longer give.
    public static readonly MetaKey Gated = Prefix("gated:", Kept.AsDecision);

    // Traffic, which counts towards the owner's cap.
    public static readonly MetaKey GivenBytes = Key("given_bytes", Kept.AsKnowledge);
    public static readonly MetaKey GivenSince = Key("given_since_ms", Kept.AsKnowledge);
    public static readonly MetaKey TrafficMonth = Key("traffic_month", Kept.AsKnowledge);
    public static readonly MetaKey TrafficBytes = Key("traffic_bytes", Kept.AsKnowledge);
    public static readonly MetaKey TrafficRelayed = Key("traffic_relayed", Kept.AsKnowledge);
    public static readonly MetaKey TrafficOutsiders = Key("traffic_outsiders", Kept.AsKnowledge);
    public static readonly MetaKey PreviousTraffic = Prefix("traffic_previous_", Kept.AsKnowledge);
    public static readonly MetaKey TrafficChanged = Key("traffic_changed_ms", Kept.AsKnowledge);
    public static readonly MetaKey TrafficHours = Key("traffic_hours", Kept.InBackup);

    // The signed rules are backed up. Replaying an old change could remove a curator who was appointed again.
    public static readonly MetaKey PendingRules = Prefix("pending_rules:", Kept.OnThisMachine);

    // Orders to delete, and their timers. An old or damaged one could take a last copy.
    public static readonly MetaKey FolderState = Prefix("folder:", Kept.No);
    public static readonly MetaKey PostponedDeletions = Key("postponed_download_deletions", Kept.No);
    public static readonly MetaKey DeadlineBytes = Prefix("deadline_bytes:", Kept.No);
    public static readonly MetaKey DeadlineClock = Key("deadline_clock_ms", Kept.No);
    public static readonly MetaKey DeadlineClockOffset = Key("deadline_clock_confirmed_offset_ms", Kept.No);
    public static readonly MetaKey Surplus = Prefix("surplus:", Kept.No);
    public static readonly MetaKey Shortage = Prefix("short_for_ms:", Kept.No);

    // Withdrawals are signed records. These notes on them are right only if they have no gap.
    public static readonly MetaKey WithdrawnHere = Prefix("withdrawn_here_ms:", Kept.No);
    public static readonly MetaKey WithdrawalsRecordedSince = Key("withdrawals_recorded_since_ms", Kept.No);
    public static readonly MetaKey AddedWhileBehind = Prefix("added_while_behind_ms:", Kept.No);

    // Finished searches, whose results may have been lost too.
    public static readonly MetaKey HistoryHead = Prefix("history_head:", Kept.No);
    public static readonly MetaKey DroppedCommitsSearched = Key("dropped_commits_searched_ms", Kept.No);

    // Observations of this machine, its disks and the network.
    public static readonly MetaKey Reread = Prefix("reread:", Kept.No);
    public static readonly MetaKey MinGeneration = Prefix("min-generation:", Kept.No);
    public static readonly MetaKey UnfreedBytes = Prefix("unfreed_bytes:", Kept.No);
    public static readonly MetaKey UnfreedSinceFree = Prefix("unfreed_since_free:", Kept.No);
    public static readonly MetaKey PreviousQuota = Prefix("previous_quota:", Kept.No);
    public static readonly MetaKey VolumeRestarts = Key("volume-restarts", Kept.No);
    public static readonly MetaKey Events = Prefix("history:", Kept.No);
    public static readonly MetaKey EventStates = Prefix("history-state:", Kept.No);
    public static readonly MetaKey FailedTest = Prefix("failed_test:", Kept.No);
    public static readonly MetaKey StoringNodes = Key("storing_nodes", Kept.No);
    public static readonly MetaKey KeptByOthers = Key("kept_by_others_at_leaving", Kept.No);
    public static readonly MetaKey CoreTimes = Key("core_times", Kept.No);
    public static readonly MetaKey LocatingSince = Key("locating_since_ms", Kept.No);
    public static readonly MetaKey Alive = Key("alive_ms", Kept.No);
    public static readonly MetaKey Absences = Key("absences", Kept.No);
    public static readonly MetaKey Boot = Key("boot", Kept.No);
    public static readonly MetaKey ClosedCleanly = Key("closed_cleanly", Kept.No);
    public static readonly MetaKey Rescue = Key("rescue", Kept.No);

    private readonly Kept _kept;
    private readonly bool _isPrefix;

    private MetaKey(string name, Kept kept, bool isPrefix) => (Name, _kept, _isPrefix) = (name, kept, isPrefix);

    public static IReadOnlyList<MetaKey> Declared => _declared;

    public string Name { get; }

    /// <summary>The SQL condition for the rows that this key or prefix covers.</summary>
    public string Condition => _isPrefix ? $"key GLOB '{Name}*'" : $"key = '{Name}'";

    /// <summary>Returns the SQL condition for all rows that are kept in the given way.</summary>
    public static string GetConditionFor(Kept kept) =>
        string.Join(" OR ", _declared.Where(key => key._kept.HasFlag(kept)).Select(key => key.Condition));

    public static bool IsKept(string name, Kept kept) =>
        _declared.Exists(key => key._kept.HasFlag(kept) && key.Covers(name));

    public bool Covers(string name) => _isPrefix ? name.StartsWith(Name, StringComparison.Ordinal) : name == Name;

    /// <summary>Returns a key under this prefix.</summary>
    /// <exception cref="InvalidOperationException">This is no prefix, so the result would be undeclared.</exception>
    public MetaKey For(object suffix) => _isPrefix
        ? new(string.Create(CultureInfo.InvariantCulture, $"{Name}{suffix}"), _kept, isPrefix: false)
        : throw new InvalidOperationException($"the key {Name} is not a prefix");

    public override string ToString() => Name;

    private static MetaKey Key(string name, Kept kept) => Declare(new(name, kept, isPrefix: false));

    private static MetaKey Prefix(string name, Kept kept) => Declare(new(name, kept, isPrefix: true));

    private static MetaKey Declare(MetaKey key)
    {
        _declared.Add(key);
        return key;
    }
}
