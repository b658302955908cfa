using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The action that the node must take after one step of the procedure for deleting a replica.</summary>
internal enum ReleaseAction
{
    None,
    /// <summary>
    /// Tell other nodes that this node plans to delete its replica. If several nodes plan to, the earliest announcement
    /// has priority.
    /// </summary>
    Announce,
    /// <summary>Ask the nodes in <see cref="ReleaseAttempt.Challenged"/> to prove their replicas.</summary>
    Challenge,
    /// <summary>Publish that this node no longer intends to delete its replica.</summary>
    Withdraw,
    /// <summary>Enough other replicas are proven: stop advertising this one, then move it to the trash.</summary>
    Complete,
    /// <summary>Delete the replica without proof of other copies: the deadline to free space has passed.</summary>
    CompleteUnproven,
    /// <summary>Abandon the attempt: it is no longer needed, and there is no published intent to withdraw.</summary>
    Drop,
}

internal sealed record ReleaseStep(ReleaseAttempt Attempt, ReleaseAction Action);

/// <summary>
/// The procedure for safely deleting a replica: announce the intent, wait, then collect fresh proofs that other nodes
/// store the same model slice. It is the only way in which this node gives up verified data. Deterministic for the same
/// inputs, time and random numbers. See docs/internals/deletion.md for the safety proof.
/// </summary>
internal sealed class ReleaseProcedure(NodeId self, TimingProfile timings, SplitMix64 random)
{
    /// <summary>
    /// Number of replicas above the target that remain after surplus ones are deleted, so that the next node to go
    /// offline does not cause a new fetch.
    /// </summary>
    public const int TrimMargin = 2;

    /// <summary>Maximum number of holders that one deletion attempt asks for a proof of possession.</summary>
    public const int MaxChallenged = 64;

    private const string MonitorsUnreachableText = "this node can reach fewer than half of the nodes that monitor it";
    private const string UnwantedText = "no longer wanted";
    private const string BusyText = "waiting for this node's other deletions to finish";

    public ReleaseStep Advance(ReleaseAttempt attempt, ReleaseInput input, Instant now)
    {
        if (!input.Wanted && !attempt.IsPending) return new ReleaseStep(attempt, ReleaseAction.Drop);
        // The choice of copies that make room can change for one pass, while other nodes' records are arriving.
        if (!input.Wanted)
            return input.IsForFirstCopy ? Requeue(attempt, now, UnwantedText) : Withdraw(attempt, now, UnwantedText);
        if (input.DeadlinePassed) return new ReleaseStep(attempt, ReleaseAction.CompleteUnproven);
        return attempt.Phase switch
        {
            ReleasePhase.Waiting => Wait(attempt, input, now),
            ReleasePhase.BackingOff => now.MonotonicMs < attempt.DueMs
                ? new ReleaseStep(attempt, ReleaseAction.None)
                : Wait(attempt with { Phase = ReleasePhase.Waiting }, input, now),
            _ => AdvancePending(Exclude(attempt, input), input, now),
        };
    }

    /// <summary>
    /// Records a holder's answer to a challenge. <paramref name="ticketMs"/> is when the holder announced that it will
    /// delete the slice too, or 0. If it announced before this node did, its replica does not count, even if gossip has
    /// not delivered that announcement yet.
    /// </summary>
    public static ReleaseAttempt RecordProof(
        ReleaseAttempt attempt, NodeId holder, StorageChallengeOutcome outcome, long ticketMs)
    {
        if (!attempt.Challenged.Contains(holder)) return attempt;
        var isEarlier = ticketMs > 0 && new ReleaseTicket(ticketMs, holder).CompareTo(attempt.Ticket) < 0;
        return attempt with
        {
            Challenged = attempt.Challenged.Remove(holder),
            Proofs = attempt.Proofs.SetItem(holder, outcome),
            Excluded = isEarlier ? attempt.Excluded.Add(holder) : attempt.Excluded,
        };
    }

    /// <summary>
    /// Counts replicas, at most one per failure domain. Nodes on probation (new, or failing audits) are considered last
    /// and may supply at most a third of the target, rounded down, because one operator may control them all. Placement
    /// relaxes that limit when nodes are scarce, but deletion never does.
    /// </summary>
    public static int CountIndependent(IEnumerable<PeerReplica> holders, int target)
    {
        var taken = new SortedSet<string>(StringComparer.Ordinal);
        int count = 0, onProbation = 0;
        foreach (var holder in holders.OrderBy(h => h.OnProbation).ThenBy(h => h.CountsLast))
        {
            if (holder.OnProbation && onProbation == target / 3) break;
            if (!FailureDomains.TryOccupy(taken, holder.Domains)) continue;
            count++;
            if (holder.OnProbation) onProbation++;
        }
        return count;
    }

    /// <summary>
    /// If the holders are too few only because some are new, returns the monotonic time from which
    /// <see cref="CountIndependent"/> reaches <paramref name="needed"/>. Otherwise null.
    /// </summary>
    public static long? GetProbationEndMs(IReadOnlyList<PeerReplica> holders, int target, int needed) =>
        CountIndependent(holders, target) >= needed ? null
            : holders.Select(h => h.ProbationEndMs).Order().FirstOrDefault(endMs => needed <= CountIndependent(
                holders.Select(h => h.ProbationEndMs <= endMs ? h with { OnProbation = false } : h), target));

    /// <summary>Counts other nodes' replicas in distinct failure domains, as known from gossip.</summary>
    public static int CountSeen(ReleaseInput input) =>
        CountIndependent(input.Holders.Where(h => h.Counts), input.ProbationBasis);

    /// <summary>
    /// Counts the replicas that this node could rely on if it deleted its own: those on online nodes that do not plan
    /// to delete theirs. Replicas that share a failure domain count once.
    /// </summary>
    public static int CountAvailable(ReleaseInput input) =>
        CountIndependent(ListAvailable(input), input.ProbationBasis);

    /// <summary>Counts the replicas proved during this attempt, at most one per failure domain.</summary>
    public static int CountProven(ReleaseAttempt attempt, ReleaseInput input) =>
        CountIndependent(ListProven(attempt, input), input.ProbationBasis);

    private static IEnumerable<PeerReplica> ListAvailable(ReleaseInput input) =>
        input.Holders.Where(holder => holder.Counts && !HasIntent(input, holder.Node));

    private static IEnumerable<PeerReplica> ListProven(ReleaseAttempt attempt, ReleaseInput input) =>
        input.Holders.Where(holder => holder.Counts && !attempt.Excluded.Contains(holder.Node)
            && attempt.Proofs.TryGetValue(holder.Node, out var outcome) && outcome == StorageChallengeOutcome.Proven);

    /// <summary>Returns why a deletion must wait if too few of the holders confirm some commit; else null.</summary>
    private static string? CheckCommits(ReleaseAttempt attempt, ReleaseInput input, IEnumerable<PeerReplica> holders)
    {
        foreach (var group in input.Commits)
        {
            var copies = CountIndependent(holders.Where(holder => group.Confirmed.Contains(holder.Node)), int.MaxValue);
            if (copies < input.GetRequiredCommitCopies(attempt.Reason))
                return $"waiting for another node to confirm the commit {group.Newest.Revision[..12]}";
        }
        return null;
    }

    private ReleaseStep Wait(ReleaseAttempt attempt, ReleaseInput input, Instant now)
    {
        var (visible, needed) = (CountAvailable(input), input.GetRequiredReplicas(attempt.Reason));
        if (visible < needed)
            return KeepWaiting(attempt, $"waiting for copies elsewhere: {visible} of {needed} seen");
        if (CheckCommits(attempt, input, ListAvailable(input)) is { } commit) return KeepWaiting(attempt, commit);
        if (input.BlockedReason is { } why) return KeepWaiting(attempt, why);
        if (input.MonitorsUnreachable) return KeepWaiting(attempt, MonitorsUnreachableText);
        if (now.MonotonicMs < attempt.DueMs) return KeepWaiting(attempt, "waiting for this node's turn to delete");
        if (!input.MayAnnounce) return KeepWaiting(attempt, BusyText);
        var announced = attempt with
        {
            Phase = ReleasePhase.Announced,
            DueMs = now.MonotonicMs + timings.ReleaseWaitMs,
            Ticket = new ReleaseTicket(now.UnixMs, self),
            NeighboursAtStart = input.Neighbours,
            NeedsEveryPiece = needed == 1,
            Excluded = [],
            Challenged = [],
            Proofs = ImmutableSortedDictionary<NodeId, StorageChallengeOutcome>.Empty,
            StatusText = "waiting for all nodes to learn of the planned deletion",
        };
        return new ReleaseStep(Exclude(announced, input), ReleaseAction.Announce);
    }

    private ReleaseStep AdvancePending(ReleaseAttempt attempt, ReleaseInput input, Instant now)
    {
        if (FindInterruption(attempt, input) is { } why)
            return input.IsHandover ? Requeue(attempt, now, why) : Withdraw(attempt, now, why);
        // The turn must come early enough for the proofs to end within the age that the next check allows.
        if (attempt.Phase == ReleasePhase.Announced && now.MonotonicMs > attempt.DueMs + timings.ClockSkewMs)
            return Requeue(attempt, now, BusyText);
        if (CheckClockJump(attempt, now) is { } clockJump) return Withdraw(attempt, now, clockJump);
        if (attempt.Phase == ReleasePhase.Announced)
            return now.MonotonicMs < attempt.DueMs || !input.MayChallenge
                ? new ReleaseStep(attempt, ReleaseAction.None)
                : StartChallenges(attempt, input, now);
        return Decide(attempt, input, now);
    }

    private static string? FindInterruption(ReleaseAttempt attempt, ReleaseInput input)
    {
        if (input.BlockedReason is { } why) return why;
        if (input.MonitorsUnreachable) return MonitorsUnreachableText;
        return 2 * input.Neighbours < attempt.NeighboursAtStart
            ? $"only {input.Neighbours} of {attempt.NeighboursAtStart} nodes are still connected" : null;
    }

    /// <summary>
    /// Returns a reason to withdraw the deletion if the machine slept or its clock was changed, since other nodes may
    /// by now consider the intent expired. Otherwise null.
    /// </summary>
    private string? CheckClockJump(ReleaseAttempt attempt, Instant now)
    {
        var ageMs = now.UnixMs - attempt.Ticket.IssuedMs;
        return ageMs < -timings.ClockSkewMs
            || ageMs > timings.ReleaseWaitMs + timings.ProofValidityMs + timings.ClockSkewMs
            ? "the system clock jumped: it now says that this deletion was announced " +
                $"{DurationFormatter.FormatCompact(Math.Abs(ageMs))} {(ageMs < 0 ? "in the future" : "ago")}"
            : null;
    }

    private ReleaseStep StartChallenges(ReleaseAttempt attempt, ReleaseInput input, Instant now)
    {
        var holders = input.Holders.Where(h => h.Counts && !attempt.Excluded.Contains(h.Node)).ToList();
        var prompt = holders.Where(h => !input.SlowHolders.Contains(h.Node)).ToList();
        var promptSuffice = CountIndependent(prompt, input.ProbationBasis) >= GetRequiredProofs(attempt, input)
            && CheckCommits(attempt, input, prompt) is null;
        var awaited = promptSuffice ? prompt : holders;
        if (awaited.Any(h => input.BusyHolders.Contains(h.Node))) return new ReleaseStep(attempt, ReleaseAction.None);

        var asked = holders.Where(h => !input.BusyHolders.Contains(h.Node)).Take(MaxChallenged);
        var collecting = attempt with
        {
            Phase = ReleasePhase.Collecting,
            DueMs = now.MonotonicMs + timings.ProofValidityMs,
            Challenged = [.. asked.Select(h => h.Node)],
            StatusText = "asking other nodes to prove that they have copies",
        };
        return collecting.Challenged.IsEmpty
            ? Decide(collecting, input, now) : new ReleaseStep(collecting, ReleaseAction.Challenge);
    }

    private static int GetRequiredProofs(ReleaseAttempt attempt, ReleaseInput input)
    {
        var needed = input.GetRequiredReplicas(attempt.Reason);
        // The requirement may have fallen to one since the announcement.
        return attempt.NeedsEveryPiece ? needed : Math.Max(needed, 2);
    }

    private ReleaseStep Decide(ReleaseAttempt attempt, ReleaseInput input, Instant now)
    {
        var (proven, needed) = (CountProven(attempt, input), GetRequiredProofs(attempt, input));
        // If processing was delayed past the deadline, the proofs are too old to use.
        var late = now.MonotonicMs > attempt.DueMs;
        var commit = CheckCommits(attempt, input, ListProven(attempt, input));
        if (proven >= needed && commit is null && !late)
            return new ReleaseStep(
                attempt with { StatusText = $"copies proven elsewhere: {proven} ({needed} needed)" },
                ReleaseAction.Complete);
        if (!attempt.Challenged.IsEmpty && now.MonotonicMs < attempt.DueMs)
            return new ReleaseStep(attempt, ReleaseAction.None);
        if (proven >= needed && commit is not null) return Requeue(attempt, now, commit);
        var why = $"other nodes proved that they hold only {proven} of the {needed} copies needed";
        // Another holder has gone first or is asleep, which is no reason to keep someone waiting for hours.
        var isOvertaken = (input.IsForFirstCopy || input.IsHandover) && CountSeen(input) < needed;
        return input.IsFullProofRunning || isOvertaken ? Requeue(attempt, now, why) : Withdraw(attempt, now, why);
    }

    private ReleaseAttempt Exclude(ReleaseAttempt attempt, ReleaseInput input)
    {
        var excluded = attempt.Excluded;
        foreach (var intent in input.Intents)
            if (intent.Ticket.Node != self && intent.Ticket.CompareTo(attempt.Ticket) < 0)
                excluded = excluded.Add(intent.Ticket.Node);
        return excluded == attempt.Excluded ? attempt : attempt with { Excluded = excluded };
    }

    private ReleaseStep Withdraw(ReleaseAttempt attempt, Instant now, string why) => new(
        attempt with
        {
            Phase = ReleasePhase.BackingOff,
            DueMs = now.MonotonicMs + timings.ReleaseBackoffMs + random.NextBelow(timings.ReleaseBackoffMs),
            Challenged = [],
            StatusText = why,
        },
        ReleaseAction.Withdraw);

    /// <summary>Withdraws an intent for which no holder has failed a proof, without the long backoff.</summary>
    private ReleaseStep Requeue(ReleaseAttempt attempt, Instant now, string why)
    {
        var step = Withdraw(attempt, now, why);
        return step with { Attempt = step.Attempt with { DueMs = now.MonotonicMs + timings.PlanMs } };
    }

    private static ReleaseStep KeepWaiting(ReleaseAttempt attempt, string why) =>
        new(attempt.StatusText == why ? attempt : attempt with { StatusText = why }, ReleaseAction.None);

    // Until this node has a ticket, every known intent precedes it.
    private static bool HasIntent(ReleaseInput input, NodeId node) =>
        input.Intents.Any(intent => intent.Ticket.Node == node);
}
