using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The action that the node must take after one step of the procedure for deleting a replica.</summary>
internal enum ReplicaDeletionAction
{
    None,
    /// <summary>
    /// Tell other nodes that this node plans to delete its replica. If several nodes plan to, the earliest announcement
    /// has priority.
    /// </summary>
    Announce,
    /// <summary>Ask the nodes in <see cref="ReplicaDeletionAttempt.Challenged"/> to prove their replicas.</summary>
    Challenge,
    /// <summary>Publish that this node no longer intends to delete its replica.</summary>
    Withdraw,
    /// <summary>Enough other replicas are proven: stop advertising this one, then move it to the trash.</summary>
    Complete,
    /// <summary>Delete the replica without proof of other copies: the deadline to free space has passed.</summary>
    CompleteUnproven,
    /// <summary>Abandon the attempt: the deletion is no longer needed and is not currently announced.</summary>
    Drop,
}

internal sealed record ReplicaDeletionStep(ReplicaDeletionAttempt Release, ReplicaDeletionAction Action);

/// <summary>
/// The procedure for safely deleting a replica: announce the intent, wait, then collect fresh proofs that other nodes
/// store the same model slice. It is the only way in which this node gives up verified data. Deterministic for the same
/// inputs, time and random numbers. See docs/internals/releases.md for the safety proof.
/// </summary>
internal sealed class ReplicaDeletionProcedure(NodeId self, TimingProfile timings, SplitMix64 random)
{
    /// <summary>
    /// Number of replicas above the target that remain after surplus ones are deleted, so that the next node to go
    /// offline does not cause a new fetch.
    /// </summary>
    public const int TrimMargin = 2;

    /// <summary>Maximum number of holders that one deletion attempt asks for a proof of possession.</summary>
    public const int MaxChallenged = 64;

    private const string MonitorsUnreachableText = "this node reaches fewer than half of the nodes that monitor it";

    public ReplicaDeletionStep Advance(ReplicaDeletionAttempt release, DeletionSafetyFacts facts, Instant now)
    {
        if (!facts.Wanted)
            return release.IsPending
                ? Withdraw(release, now, "no longer wanted")
                : new ReplicaDeletionStep(release, ReplicaDeletionAction.Drop);
        if (facts.DeadlinePassed) return new ReplicaDeletionStep(release, ReplicaDeletionAction.CompleteUnproven);
        return release.Phase switch
        {
            ReplicaDeletionPhase.Waiting => Wait(release, facts, now),
            ReplicaDeletionPhase.BackingOff => now.MonotonicMs < release.DueMs
                ? new ReplicaDeletionStep(release, ReplicaDeletionAction.None)
                : Wait(release with { Phase = ReplicaDeletionPhase.Waiting }, facts, now),
            _ => AdvancePending(Exclude(release, facts), facts, now),
        };
    }

    /// <summary>
    /// Records a holder's answer to a challenge. <paramref name="ticketMs"/> is the time of the holder's own intent to
    /// delete the slice, or 0. If that is older than this node's intent, the holder's replica does not count, even if
    /// gossip has not delivered the intent yet.
    /// </summary>
    public static ReplicaDeletionAttempt RecordProof(
        ReplicaDeletionAttempt release, NodeId holder, StorageChallengeOutcome outcome, long ticketMs)
    {
        if (release.Phase != ReplicaDeletionPhase.Collecting || !release.Challenged.Contains(holder)) return release;
        var isEarlier = ticketMs > 0 && new ReplicaDeletionTicket(ticketMs, holder).CompareTo(release.Ticket) < 0;
        return release with
        {
            Challenged = release.Challenged.Remove(holder),
            Proofs = release.Proofs.SetItem(holder, outcome),
            Excluded = isEarlier ? release.Excluded.Add(holder) : release.Excluded,
        };
    }

    /// <summary>
    /// Counts replicas, at most one per failure domain. Nodes on probation (new, or failing audits) are considered last
    /// and may supply at most a third of the target, rounded down, because one operator may control them all. Placement
    /// relaxes that limit when nodes are scarce, but deletion never does.
    /// </summary>
    public static int CountIndependent(IEnumerable<OtherSliceHolder> holders, int target)
    {
        SortedSet<string>? taken = null;
        int count = 0, onProbation = 0;
        foreach (var holder in holders.OrderBy(h => h.OnProbation))
        {
            if (holder.OnProbation && onProbation == target / 3) break;
            if (!holder.Domains.IsEmpty)
            {
                taken ??= new SortedSet<string>(StringComparer.Ordinal);
                if (holder.Domains.Any(taken.Contains)) continue;
                taken.UnionWith(holder.Domains);
            }
            count++;
            if (holder.OnProbation) onProbation++;
        }
        return count;
    }

    /// <summary>Counts other nodes' replicas in distinct failure domains, as known from gossip.</summary>
    public static int CountSeen(DeletionSafetyFacts facts) =>
        CountIndependent(facts.Holders.Where(h => h.Counts), facts.Target);

    /// <summary>
    /// Counts the replicas that this node could rely on if it deleted its own: those on online nodes that do not plan
    /// to delete theirs. Replicas that share a failure domain count once.
    /// </summary>
    public static int CountAvailable(DeletionSafetyFacts facts) =>
        CountIndependent(facts.Holders.Where(h => h.Counts && !HasIntent(facts, h.Node)), facts.Target);

    /// <summary>Counts the replicas proved during this attempt, at most one per failure domain.</summary>
    public static int CountProven(ReplicaDeletionAttempt release, DeletionSafetyFacts facts) =>
        CountIndependent(facts.Holders.Where(holder =>
        holder.Counts && !release.Excluded.Contains(holder.Node) &&
        release.Proofs.TryGetValue(holder.Node, out var outcome) && outcome == StorageChallengeOutcome.Proven),
        facts.Target);

    private ReplicaDeletionStep Wait(ReplicaDeletionAttempt release, DeletionSafetyFacts facts, Instant now)
    {
        var (visible, needed) = (CountAvailable(facts), facts.GetRequiredReplicas(release.Reason));
        if (visible < needed)
            return KeepWaiting(release, $"waiting for copies elsewhere: {visible} of {needed} seen");
        if (facts.BlockedReason is { } why) return KeepWaiting(release, why);
        if (facts.MonitorsUnreachable)
            return KeepWaiting(release, MonitorsUnreachableText);
        if (now.MonotonicMs < release.DueMs) return KeepWaiting(release, "waiting for its turn");
        if (!facts.MayAnnounce) return KeepWaiting(release, "waiting for this node's other deletions to finish");
        var announced = release with
        {
            Phase = ReplicaDeletionPhase.Announced,
            DueMs = now.MonotonicMs + timings.ReleaseWaitMs,
            Ticket = new ReplicaDeletionTicket(now.UnixMs, self),
            NeighboursAtStart = facts.Neighbours,
            Excluded = [],
            Challenged = [],
            Proofs = ImmutableSortedDictionary<NodeId, StorageChallengeOutcome>.Empty,
            StatusText = "waiting for all nodes to learn of the planned deletion",
        };
        return new ReplicaDeletionStep(Exclude(announced, facts), ReplicaDeletionAction.Announce);
    }

    private ReplicaDeletionStep AdvancePending(ReplicaDeletionAttempt release, DeletionSafetyFacts facts, Instant now)
    {
        if (facts.BlockedReason is { } why) return Withdraw(release, now, why);
        if (facts.MonitorsUnreachable)
            return Withdraw(release, now, MonitorsUnreachableText);
        if (2 * facts.Neighbours < release.NeighboursAtStart)
            return Withdraw(
                release, now, $"only {facts.Neighbours} of {release.NeighboursAtStart} peers are still connected");
        if (CheckClockJump(release, now) is { } clockJump) return Withdraw(release, now, clockJump);
        if (release.Phase == ReplicaDeletionPhase.Announced)
            return now.MonotonicMs < release.DueMs
                ? new ReplicaDeletionStep(release, ReplicaDeletionAction.None)
                : StartChallenges(release, facts, now);
        return Decide(release, facts, now);
    }

    /// <summary>
    /// Returns a reason to withdraw the deletion if the machine slept or its clock was changed, since other nodes may
    /// by now consider the intent expired. Otherwise null.
    /// </summary>
    private string? CheckClockJump(ReplicaDeletionAttempt release, Instant now)
    {
        var ageMs = now.UnixMs - release.Ticket.IssuedMs;
        return ageMs < -timings.ClockSkewMs
            || ageMs > timings.ReleaseWaitMs + timings.ProofValidityMs + timings.ClockSkewMs
            ? "the system clock jumped after the deletion was announced (by that clock, " +
                $"{DurationFormatter.FormatCompact(Math.Abs(ageMs))} {(ageMs < 0 ? "from now" : "ago")})"
            : null;
    }

    private ReplicaDeletionStep StartChallenges(
        ReplicaDeletionAttempt release, DeletionSafetyFacts facts, Instant now)
    {
        var asked = facts.Holders.Where(h => h.Counts && !release.Excluded.Contains(h.Node)).Take(MaxChallenged);
        var collecting = release with
        {
            Phase = ReplicaDeletionPhase.Collecting,
            DueMs = now.MonotonicMs + timings.ProofValidityMs,
            Challenged = [.. asked.Select(h => h.Node)],
            StatusText = "asking other nodes to prove that they have copies",
        };
        return collecting.Challenged.IsEmpty
            ? Decide(collecting, facts, now) : new ReplicaDeletionStep(collecting, ReplicaDeletionAction.Challenge);
    }

    private ReplicaDeletionStep Decide(ReplicaDeletionAttempt release, DeletionSafetyFacts facts, Instant now)
    {
        var (proven, needed) = (CountProven(release, facts), facts.GetRequiredReplicas(release.Reason));
        // If processing was delayed past the deadline, the proofs are too old to use.
        var late = now.MonotonicMs > release.DueMs;
        if (proven >= needed && !late)
            return new ReplicaDeletionStep(
                release with { StatusText = $"copies proven elsewhere: {proven} ({needed} needed)" },
                ReplicaDeletionAction.Complete);
        if (!release.Challenged.IsEmpty && now.MonotonicMs < release.DueMs)
            return new ReplicaDeletionStep(release, ReplicaDeletionAction.None);
        return Withdraw(release, now, $"other nodes proved only {proven} of the {needed} copies needed");
    }

    private ReplicaDeletionAttempt Exclude(ReplicaDeletionAttempt release, DeletionSafetyFacts facts)
    {
        var excluded = release.Excluded;
        foreach (var intent in facts.Intents)
            if (intent.Ticket.Node != self && intent.Ticket.CompareTo(release.Ticket) < 0)
                excluded = excluded.Add(intent.Ticket.Node);
        return excluded == release.Excluded ? release : release with { Excluded = excluded };
    }

    private ReplicaDeletionStep Withdraw(ReplicaDeletionAttempt release, Instant now, string why) => new(
        release with
        {
            Phase = ReplicaDeletionPhase.BackingOff,
            DueMs = now.MonotonicMs + timings.ReleaseBackoffMs + random.NextBelow(timings.ReleaseBackoffMs),
            Challenged = [],
            StatusText = why,
        },
        ReplicaDeletionAction.Withdraw);

    private static ReplicaDeletionStep KeepWaiting(ReplicaDeletionAttempt release, string why) =>
        new(release.StatusText == why ? release : release with { StatusText = why }, ReplicaDeletionAction.None);

    // Until this node has a ticket, every known intent precedes it.
    private static bool HasIntent(DeletionSafetyFacts facts, NodeId node)
    {
        foreach (var intent in facts.Intents)
            if (intent.Ticket.Node == node)
                return true;
        return false;
    }
}
