using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The state of this node that determines whether it may delete replicas.</summary>
/// <param name="BlockedReason">Why this node may delete nothing now, or null if it may.</param>
/// <param name="ClockSuspect">Whether the wall clock is unreliable. If so, deadlines to free space are ignored.</param>
/// <param name="MonitorsUnreachable">Whether fewer than half of the peers that probe this node are reachable.</param>
/// <param name="Neighbours">Number of neighbours in the gossip overlay.</param>
internal readonly record struct ReleaseConditions(
    string? BlockedReason, bool ClockSuspect, bool MonitorsUnreachable, int Neighbours);

/// <summary>
/// The status of one deletion of a local replica, for display. <c>DueInMs</c> is the time until the current phase may
/// end, and <c>StatusText</c> says what the deletion is waiting for. <c>Copies</c> is the number of known replicas on
/// other nodes, and <c>Needed</c> the number required.
/// </summary>
public sealed record ReleaseStatus(
    Hash256 Model, int Slice, ReleaseReason Reason, ReleasePhase Phase, long DueInMs, int Copies,
    int Needed, string StatusText);

/// <summary>
/// Manages the deletion of this node's replicas. Starts a deletion when the owner wants space back or a replica is
/// surplus, advances it with <see cref="ReleaseProcedure"/>, and performs the resulting actions.
/// </summary>
internal sealed class ReleaseManager(
    CoreOutbox outbox, ReplicationState replication, ReadOnlyMemory<byte> secret,
    SplitMix64 random, OwnRecordPublisher publisher, SurplusTimers surplus, ReleasePacer pacer)
{
    /// <summary>
    /// Maximum number of replica deletions announced at a time, to limit the damage of a mistake. When the owner needs
    /// the space, the <see cref="ReleasePacer"/> allows more.
    /// </summary>
    public const int MaxPending = 32;

    /// <summary>How many of the <see cref="MaxPending"/> announced deletions may be of surplus replicas.</summary>
    public const int MaxTrims = 8;

    private readonly SortedDictionary<(Hash256 Model, int Slice), ReleaseAttempt> _releases = [];
    private readonly SortedSet<(Hash256 Model, int Slice)> _staleIntents = [];
    private readonly ReleaseSelector _selector =
        new(replication, new SpaceRebalancer(outbox, replication, secret, random), surplus, random);
    private ImmutableArray<FreeUpSpaceRequest> _demands = [];

    // The releases in these two phases, by the time at which the phase ends.
    private readonly SortedSet<(long DueMs, Hash256 Model, int Slice)> _announced = [], _collecting = [];
    private ReleaseConditions _conditions;
    private int _pendingTrims;

    private int Pending => _announced.Count + _collecting.Count;

    /// <summary>Whether there is work between planner passes. Deletions that are not announced yet have none.</summary>
    public bool IsBusy => Pending > 0 || _staleIntents.Count > 0;

    /// <summary>Whether time alone can change the outcome of <see cref="Plan"/>.</summary>
    public bool NeedsPlanning => IsBusy || _releases.Count > 0 || _demands.Length > 0 || _selector.IsWaiting;

    public void SetDemands(ImmutableArray<FreeUpSpaceRequest> demands) => _demands = demands;

    /// <summary>Schedules the withdrawal of a deletion intent that the previous run published.</summary>
    public void WithdrawStaleIntent(Hash256 model, int slice) => _staleIntents.Add((model, slice));

    /// <summary>Returns when this node announced that it will delete a slice (Unix ms); 0 if it has not.</summary>
    public long GetTicketMs(Hash256 model, int slice) =>
        _releases.TryGetValue((model, slice), out var attempt) && attempt.IsPending ? attempt.Ticket.IssuedMs : 0;

    /// <summary>
    /// Returns the status of every pending deletion, ordered by model and slice. It includes those that the owner has
    /// requested since the last planner pass, so that the reply to the request can show them.
    /// </summary>
    public ImmutableArray<ReleaseStatus> GetStatuses(SwarmView? view, Instant now)
    {
        if (view is null) return [];
        var finder = _selector.CreateFinder(view, now);
        var requested = _selector.SelectRequested(_demands, finder);
        var added = requested.Select(each => new ReleaseAttempt
        {
            Model = each.Key.Model,
            Slice = each.Key.Slice,
            Reason = each.Value.Reason,
            DueMs = 0,
            StatusText = "just requested",
        });
        return
        [
            .. from attempt in _releases.Values.UnionBy(added, attempt => (attempt.Model, attempt.Slice))
               let key = (attempt.Model, attempt.Slice)
               orderby key
               let candidate = requested.GetValueOrDefault(key) ?? _selector.Find(key.Model, key.Slice)
               select GetStatus(attempt, candidate, finder),
        ];
    }

    private static ReleaseStatus GetStatus(
        ReleaseAttempt attempt, ReleaseCandidate? candidate, PeerReplicaFinder finder)
    {
        var nowMs = finder.Now.MonotonicMs;
        var status = new ReleaseStatus(
            attempt.Model, attempt.Slice, attempt.Reason, attempt.Phase, Math.Max(0, attempt.DueMs - nowMs), Copies: 0,
            Needed: 0, attempt.StatusText);
        if (ReadInput(finder, attempt, candidate) is not { } input) return status;

        var (copies, needed) = (ReleaseProcedure.CountAvailable(input), input.GetRequiredReplicas(attempt.Reason));
        status = status with { Copies = copies, Needed = needed };
        if (attempt.IsPending) return status;
        var holders = input.Holders.RemoveAll(holder => !holder.Counts);
        if (ReleaseProcedure.GetProbationEndMs(holders, input.ProbationBasis, needed) is { } endMs)
            return status with
            {
                DueInMs = Math.Max(status.DueInMs, endMs - nowMs),
                StatusText = "waiting for the probation of new nodes to end",
            };
        if (copies >= needed || candidate is not { Takers: [var taker, ..] takers }) return status;
        var name = finder.View.GetName(taker);
        return status with
        {
            Needed = Math.Min(needed, Math.Max(ReplicationPolicy.HandoverFloor, copies + takers.Length)),
            StatusText = $"waiting for {(name.Length > 0 ? name : $"node {taker.ShortId}")} to copy it",
        };
    }

    /// <summary>Re-evaluates which model slices to delete. Runs about as often as the planner.</summary>
    public void Plan(SwarmView view, ReleaseConditions conditions, Instant now)
    {
        _selector.Choose(view, _demands, conditions, now);
        foreach (var (key, candidate) in _selector.All)
        {
            if (_releases.TryGetValue(key, out var known))
            {
                if (known.Reason == candidate.Reason || known.IsPending) continue;
                _releases[key] = known with { Reason = candidate.Reason };
            }
            else
                _releases[key] = new ReleaseAttempt
                {
                    Model = key.Model,
                    Slice = key.Slice,
                    Reason = candidate.Reason,
                    DueMs = now.MonotonicMs + candidate.DelayMs,
                };
        }
        SortedSet<Hash256> withDeadline =
            [.. _selector.All.Where(each => each.Value.DeadlineUnixMs is not null).Select(each => each.Key.Model)];
        replication.Holdings.SetReleasing(_selector.GetOwnerRequested(), withDeadline, replication.Draining);
    }

    /// <summary>
    /// Advances replica deletions, safest first, because only a limited number may be announced at a time. Between
    /// planner passes, only the announced deletions that are next in turn advance, unless the conditions have changed,
    /// so that thousands of waiting ones are not examined every second.
    /// </summary>
    public void Update(SwarmView view, ReleaseConditions conditions, bool planned, Instant now)
    {
        PublishWithdrawals(view.Policy.Timings);
        if (_releases.Count == 0) pacer.Clear();
        if (_releases.Count == 0) return;
        if (!planned && Pending == 0) return;
        var finder = _selector.CreateFinder(view, now);
        if (Pending > MaxPending) StartDueChallenges(finder, conditions, now);
        var next = _collecting.Concat(_announced.Take(conditions == _conditions ? MaxPending : int.MaxValue))
            .Select(each => (each.Model, each.Slice)).Order().Select(key => _releases[key]);
        _conditions = conditions;
        var order = (planned ? _releases.Values : next)
            .Select(r => (Release: r, Input: ReadInput(finder, r)))
            .OrderByDescending(r => r.Input is { } input
                ? ReleaseProcedure.CountAvailable(input) - input.GetRequiredReplicas(r.Release.Reason)
                : int.MinValue);
        foreach (var (attempt, input) in order.ToList()) Advance(attempt, input, view, conditions, now);
    }

    public void OnFullProofEnded(ReplicaKey copy) => pacer.OnFullProofEnded(copy);

    /// <summary>
    /// Records whether another node proved that it stores a slice. Proofs expire quickly, so this also advances the
    /// deletion that asked for it.
    /// </summary>
    public void OnProofReceived(
        CoreInput.PossessionChallengeEnded proof, SwarmView? view, ReleaseConditions conditions, Instant now)
    {
        var key = (proof.Model, proof.Slice);
        if (view is null) return;
        _selector.Rebalancer.OnProofReceived(proof);
        pacer.OnAnswered(proof.Holder, proof.Nonce, now.MonotonicMs);
        var finder = _selector.CreateFinder(view, now);
        if (_releases.TryGetValue(key, out var attempt) && attempt.Phase == ReleasePhase.Collecting
            && proof.Nonce == DeriveNonce(attempt, proof.Holder))
        {
            var received = ReleaseProcedure.RecordProof(attempt, proof.Holder, proof.Outcome, proof.TicketMs);
            Advance(received, ReadInput(finder, received), view, conditions, now);
        }
        StartDueChallenges(finder, conditions, now);
    }

    /// <summary>Advances the releases whose wait is over, oldest first, until the holders are busy.</summary>
    private void StartDueChallenges(PeerReplicaFinder finder, ReleaseConditions conditions, Instant now)
    {
        while (_announced.Count > 0 && _announced.Min is var first && first.DueMs <= now.MonotonicMs)
        {
            var attempt = _releases[(first.Model, first.Slice)];
            Advance(attempt, ReadInput(finder, attempt), finder.View, conditions, now);
            if (_announced.Contains(first)) return;
        }
    }

    private const string UnknownModelReason =
        "the model is not in the catalogue, or this node has only just started to track it";

    private ReleaseInput? ReadInput(PeerReplicaFinder finder, ReleaseAttempt attempt) =>
        ReadInput(finder, attempt, _selector.Find(attempt.Model, attempt.Slice));

    private static ReleaseInput? ReadInput(
        PeerReplicaFinder finder, ReleaseAttempt attempt, ReleaseCandidate? candidate) =>
        finder.Read(attempt.Model, attempt.Slice) is { } input ? candidate?.ApplyTo(input) ?? input : null;

    /// <summary>
    /// Adds this node's own state to the inputs of a deletion. If this node does not track the model, it knows no
    /// holders to ask for proof, and deletes the slice only once the deadline to free space has passed.
    /// </summary>
    private ReleaseInput CompleteInput(
        ReleaseAttempt attempt, ReleaseInput? input, ReleaseConditions conditions, TimingProfile timings, Instant now)
    {
        var candidate = _selector.Find(attempt.Model, attempt.Slice);
        var known = input ?? new ReleaseInput { Target = 1, Holders = [] };
        // A pin takes effect at once, not at the next planner pass.
        var isKeptByPin = candidate is { IsOwnerRequested: false } && replication.Pinned.Contains(attempt.Model);
        var mayChallenge = attempt.Phase == ReleasePhase.Announced && attempt.DueMs <= now.MonotonicMs
            && _collecting.Count < MaxPending;
        if (mayChallenge) known = pacer.AddHolderPace(known, now.MonotonicMs);
        return known with
        {
            Wanted = candidate is not null && replication.Holdings.GetReleasable(attempt.Model).Contains(attempt.Slice)
                && !isKeptByPin,
            IsForFirstCopy = IsForFirstCopy(attempt),
            DeadlinePassed = !conditions.ClockSuspect && candidate?.DeadlineUnixMs is { } deadline
            && now.UnixMs >= deadline,
            BlockedReason = conditions.BlockedReason ?? (input is null ? UnknownModelReason : candidate?.BlockedReason),
            MonitorsUnreachable = conditions.MonitorsUnreachable,
            Neighbours = conditions.Neighbours,
            MayAnnounce = !attempt.IsPending && candidate is not null && MayAnnounce(candidate, known, timings, now),
            MayChallenge = mayChallenge,
            IsFullProofRunning = pacer.IsProving(attempt, known),
            IsHandover = candidate is { IsOwnerRequested: true },
        };
    }

    private bool MayAnnounce(ReleaseCandidate candidate, ReleaseInput input, TimingProfile timings, Instant now)
    {
        if (Pending < MaxPending) return candidate.Reason != ReleaseReason.Trim || _pendingTrims < MaxTrims;
        var isBacklogged = _announced.Count > 0 && _announced.Min.DueMs + timings.ClockSkewMs / 2 < now.MonotonicMs;
        return candidate.IsOwnerRequested && !isBacklogged && pacer.MayAnnounce(input, timings, now.MonotonicMs);
    }

    private void Advance(
        ReleaseAttempt attempt, ReleaseInput? seen, SwarmView view, ReleaseConditions conditions, Instant now)
    {
        var (key, timings) = ((attempt.Model, attempt.Slice), view.Policy.Timings);
        var input = CompleteInput(attempt, seen, conditions, timings, now);
        var (next, action) = new ReleaseProcedure(view.Self, timings, random).Advance(attempt, input, now);
        if ((next.Phase, next.DueMs) != (attempt.Phase, attempt.DueMs))
        {
            AdjustPendingCounts(attempt, -1);
            AdjustPendingCounts(next, 1);
        }
        _releases[key] = next;
        switch (action)
        {
            case ReleaseAction.Announce:
                PublishIntent(next, timings, new V1.ReleaseIntent());
                pacer.OnAnnounced(timings, now.MonotonicMs);
                if (next.NeedsEveryPiece) StartFullProofs(next, input, view);
                break;
            case ReleaseAction.Withdraw:
                PublishIntent(next, timings, new V1.ReleaseIntent { Cancelled = true });
                break;
            case ReleaseAction.Challenge: SendChallenges(next, timings, now); break;
            case ReleaseAction.Drop: _releases.Remove(key); break;
            case ReleaseAction.Complete:
                CompleteRelease(next, ReleaseProcedure.CountProven(next, input), unproven: false, timings, now);
                break;
            case ReleaseAction.CompleteUnproven:
                var left = ReleaseProcedure.CountAvailable(input);
                PublishIntent(next with { Ticket = new ReleaseTicket(now.UnixMs, view.Self) }, timings,
                    new V1.ReleaseIntent { Unproven = true, CopiesLeft = (uint)left });
                CompleteRelease(next, left, unproven: true, timings, now);
                break;
        }
    }

    private void AdjustPendingCounts(ReleaseAttempt attempt, int by)
    {
        if (!attempt.IsPending) return;
        var phase = attempt.Phase == ReleasePhase.Announced ? _announced : _collecting;
        if (by > 0) phase.Add((attempt.DueMs, attempt.Model, attempt.Slice));
        else phase.Remove((attempt.DueMs, attempt.Model, attempt.Slice));
        if (attempt.Reason == ReleaseReason.Trim) _pendingTrims += by;
    }

    private void SendChallenges(ReleaseAttempt attempt, TimingProfile timings, Instant now)
    {
        foreach (var holder in attempt.Challenged)
        {
            var nonce = DeriveNonce(attempt, holder);
            pacer.OnChallenged(holder, nonce, timings, now.MonotonicMs);
            outbox.Add(new CoreOutput.PossessionChallengeRequest(
                holder, attempt.Model, attempt.Slice, nonce, timings.ProofValidityMs)
            {
                NeedsEveryPiece = attempt.NeedsEveryPiece,
            });
        }
    }

    private void StartFullProofs(ReleaseAttempt attempt, ReleaseInput input, SwarmView view)
    {
        var bytes = view.Find(attempt.Model)!.Entry.GetSliceBytes(attempt.Slice);
        foreach (var holder in input.Holders.Where(holder => holder.Counts).Take(ReleaseProcedure.MaxChallenged))
        {
            var copy = new ReplicaKey(holder.Node, attempt.Model, attempt.Slice);
            if (pacer.TryStartFullProof(copy, bytes)) outbox.Add(new CoreOutput.StartFullProofRequest(copy));
        }
    }

    /// <summary>
    /// Announces that this node no longer stores the slice, then moves its data to the trash. The deletion intent is
    /// left to expire, since it only makes other nodes more cautious.
    /// </summary>
    private void CompleteRelease(
        ReleaseAttempt attempt, int copiesLeft, bool unproven, TimingProfile timings, Instant now)
    {
        AdjustPendingCounts(attempt, -1);
        _releases.Remove((attempt.Model, attempt.Slice));
        if (attempt.Reason == ReleaseReason.MakeRoom) _selector.Rebalancer.OnReleased(attempt.Model, now);
        replication.Holdings.ReleaseSlice(attempt.Model, attempt.Slice, timings, now);
        // The claim of a finished fetch lasts for up to a day, and would now look like a fetch that has reserved space.
        var subject = RecordBodyCodec.CreateSliceSubject(attempt.Model, attempt.Slice);
        var isAwaited = IsForFirstCopy(attempt) || attempt.Reason is not (ReleaseReason.Trim or ReleaseReason.MakeRoom);
        if (isAwaited && publisher.Find(RecordKind.Claim, subject) is not null)
            replication.WithdrawStaleClaim(attempt.Model, attempt.Slice);
        outbox.Add(
            new CoreOutput.TrashSliceRequest(attempt.Model, attempt.Slice, attempt.Reason, copiesLeft, unproven));
    }

    private bool IsForFirstCopy(ReleaseAttempt attempt) =>
        attempt.Reason == ReleaseReason.MakeRoom && _selector.Rebalancer.IsForFirstCopy;

    private void PublishIntent(ReleaseAttempt attempt, TimingProfile timings, V1.ReleaseIntent body)
    {
        body.TicketMs = (ulong)attempt.Ticket.IssuedMs;
        body.Reason = ReleaseSelector.FormatReason(attempt.Reason);
        if (attempt.Reason == ReleaseReason.MakeRoom
            && _selector.Rebalancer.FindBeneficiary(attempt.Model) is { } model)
            body.Beneficiary = Google.Protobuf.ByteString.CopyFrom(model.ToArray());
        publisher.Publish(
            RecordKind.ReleaseIntent, RecordBodyCodec.CreateSliceSubject(attempt.Model, attempt.Slice), body,
            timings.IntentTtlMs);
    }

    private void PublishWithdrawals(TimingProfile timings)
    {
        foreach (var (model, slice) in _staleIntents)
            if (GetTicketMs(model, slice) == 0)
                publisher.Publish(RecordKind.ReleaseIntent, RecordBodyCodec.CreateSliceSubject(model, slice),
                    new V1.ReleaseIntent { Cancelled = true }, timings.IntentTtlMs);
        _staleIntents.Clear();
    }

    // The nonce is unpredictable to the holder, stable within an attempt, and different for each attempt.
    private Nonce DeriveNonce(ReleaseAttempt attempt, NodeId holder) => Nonce.Derive(
        secret.Span, attempt.Ticket.IssuedMs, attempt.Model, attempt.Slice, holder);
}
