using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Frees space for an under-replicated model when all nodes are full, in one round (<see cref="SpaceRebalancePlan"/>)
/// at a time. First, other nodes prove that they can supply the needed slices. Then this node safely deletes
/// slices that are at less risk, and fetches the needed ones into the freed space. See docs/internals/deletion.md.
/// </summary>
internal sealed class SpaceRebalancer(
    CoreOutbox outbox, ReplicationState replication, ReadOnlyMemory<byte> secret, SplitMix64 random)
{
    // Models whose last round failed, and when they may have another, in monotonic milliseconds.
    private readonly SortedDictionary<Hash256, long> _retryMs = [];
    private long? _startMs;
    private RebalanceRound? _round;

    private sealed class RebalanceRound(
        SpaceRebalancePlan plan, int copies, ReplicationPolicy policy, Instant started)
    {
        public SpaceRebalancePlan Exchange { get; } = plan;
        public Hash256 Model => Exchange.Fetches[0].Model;
        public ReplicationPolicy Policy { get; } = policy;
        public Instant Started { get; } = started;
        /// <summary>Replica count of the needed slices, including replicas that other nodes are about to add.</summary>
        public int Copies { get; set; } = copies;
        /// <summary>
        /// The nonces of the pending challenges that ask peers to prove they store the slices that this node wants to
        /// fetch. Nothing is deleted until this list is empty.
        /// </summary>
        public List<Nonce> Unproven { get; } = [];
        public bool HasReleased { get; set; }
    }

    /// <summary>Whether this node is freeing space for another model, or is about to.</summary>
    public bool IsActive => _round is not null || _startMs is not null;

    /// <summary>The model for which this node is deleting other replicas to free space; null if none.</summary>
    public Hash256? Beneficiary => _round?.Model;

    /// <summary>
    /// Returns the local slices to delete now to make room for an under-replicated model. Each comes with the number of
    /// replicas that must remain on other nodes. A change of the rules, or at a model's origin, applies at once.
    /// </summary>
    public IEnumerable<(DeletableReplica Slice, int CopiesToLeave)> GetReleases(SwarmView view) =>
        _round is { Unproven.Count: 0 } round && round.Policy == view.Policy
            ? round.Exchange.Releases.Where(slice => view.Find(slice.Model) is { Origin.HasChanged: false })
                .Select(slice => (slice, slice.InFavourOf(round.Model, view).GetCopiesToLeave(round.Copies)))
            : [];

    /// <summary>
    /// Starts, re-evaluates or ends a round of freeing space. Call it after every planner pass.
    /// <paramref name="isAllowed"/> is false while deletions are blocked or the owner is reclaiming space.
    /// </summary>
    public void Update(SwarmView view, bool isAllowed, Instant now)
    {
        var shortages = isAllowed && view.Policy.RebalancesWhenFull ? replication.Plan.Shortages : [];
        var timings = view.Policy.Timings;
        // A node that is about to donate, or to finish a fetch, must get the chance to make this unnecessary.
        _startMs = shortages.IsEmpty ? null
            : _startMs ?? now.MonotonicMs + timings.ReleaseWaitMs + random.NextBelow(timings.ReleaseStepMs);
        if (_round is { HasReleased: true } fetching) ReviewFetches(fetching, timings, now);
        else if (_round is { } releasing) ReviewReleases(releasing, view, shortages, now);
        else if (now.MonotonicMs >= _startMs) Start(view, shortages, now);
    }

    /// <summary>
    /// Records whether a peer proved that it stores a slice that this node is making room for. If it did not, the
    /// attempt to make room ends. Results of other challenges are ignored.
    /// </summary>
    public void OnProofReceived(CoreInput.PossessionChallengeEnded proof, TimingProfile timings, Instant now)
    {
        if (_round is not { } round || !round.Unproven.Contains(proof.Nonce)) return;
        if (proof.Outcome == StorageChallengeOutcome.Proven) round.Unproven.Remove(proof.Nonce);
        else End(round, retryInMs: timings.IntentTtlMs, now);
    }

    /// <summary>
    /// Records that a replica was deleted to make room, and reserves the freed space for the under-replicated slices
    /// that will replace it.
    /// </summary>
    public void OnReleased()
    {
        if (_round is not { } round) return;
        round.HasReleased = true;
        replication.SpaceFreedFor = (round.Model, SliceSet.Create(round.Exchange.Fetches.Select(slice => slice.Slice)));
    }

    private void Start(SwarmView view, ImmutableArray<SliceAwaitingSpace> shortages, Instant now)
    {
        _retryMs.RemoveWhere((_, retryMs) => retryMs <= now.MonotonicMs);
        var finder = new PeerReplicaFinder(view, view.Self, now);
        var spare = SpaceRebalancePlan.ListSpare(view, replication, finder);
        var mostCopies = spare.Count == 0 ? 0 : spare.Max(slice => slice.Others);
        var hasHosted = spare.Exists(slice => slice.Others >= slice.Floor && view.Find(slice.Model)!.Origin.IsHosted);
        foreach (var group in shortages.Where(s => !_retryMs.ContainsKey(s.Model)).GroupBy(s => (s.Copies, s.Model))
            .OrderBy(group => (view.Find(group.Key.Model)?.GetSpacePriority(group.Key.Copies, view.Policy), group.Key)))
        {
            var mayDisplaceHosted = hasHosted && view.Find(group.Key.Model) is { Origin.HasVanished: true };
            if (group.Key.Copies >= mostCopies && !mayDisplaceHosted) continue;
            var offered = mayDisplaceHosted ? spare.Select(slice => slice.InFavourOf(group.Key.Model, view)) : spare;
            var sources = group.OrderBy(s => s.Slice).Take(SpaceRebalancePlan.MaxSlices)
                .Select(s => (Slice: s, Holders: finder.Read(s.Model, s.Slice)!.Holders.RemoveAll(h => !h.Counts)))
                .Where(source => !source.Holders.IsEmpty).ToList();
            if (sources.Count == 0 || CountCopies(view, group.Key.Model, group.Key.Copies, now.UnixMs) is not { } copies
                || SpaceRebalancePlan.Create([.. sources.Select(s => s.Slice)], copies, offered, replication.FreeBytes)
                    is not { } plan) continue;
            _round = new RebalanceRound(plan, copies, view.Policy, now);
            foreach (var (slice, holders) in sources.Take(plan.Fetches.Length))
                Challenge(_round, slice, holders[(int)random.NextBelow(holders.Length)].Node, view.Policy.Timings);
            return;
        }
        // Nothing can be exchanged, which may last for years, so do not search on every pass.
        _startMs = now.MonotonicMs + view.Policy.Timings.ReleaseStepMs;
    }

    private void Challenge(RebalanceRound round, SliceAwaitingSpace slice, NodeId holder, TimingProfile timings)
    {
        var nonce = Nonce.Derive(secret.Span, round.Started.UnixMs, slice.Model, slice.Slice, holder);
        round.Unproven.Add(nonce);
        outbox.Add(new CoreOutput.PossessionChallengeRequest(
            holder, slice.Model, slice.Slice, nonce, timings.ProofValidityMs));
    }

    private void ReviewReleases(
        RebalanceRound round, SwarmView view, ImmutableArray<SliceAwaitingSpace> shortages, Instant now)
    {
        var slices = SliceSet.Create(round.Exchange.Fetches.Select(slice => slice.Slice));
        var left = shortages.Where(s => s.Model == round.Model && slices.Contains(s.Slice)).ToList();
        if (HasExpired(round, view.Policy.Timings, now) || left.Count < slices.Count || round.Policy != view.Policy
            || CountCopies(view, round.Model, left.Max(s => s.Copies), round.Started.UnixMs) is not { } copies)
            End(round, retryInMs: 0, now);
        else round.Copies = copies;
    }

    private void ReviewFetches(RebalanceRound round, TimingProfile timings, Instant now)
    {
        var slices = round.Exchange.Fetches.Select(slice => slice.Slice).ToList();
        var held = slices.Count(replication.Holdings.GetReleasable(round.Model).Contains);
        bool MayStillArrive() => !HasExpired(round, timings, now)
            || slices.Exists(replication.FetchingSlices.GetValueOrDefault(round.Model, SliceSet.Empty).Contains);
        if (held < slices.Count && MayStillArrive()) return;
        // If releasing gained nothing, the cause may be local, such as files that share their blocks.
        if (held == 0) _startMs = now.MonotonicMs + timings.SurplusMs;
        End(round, retryInMs: held == 0 ? timings.SurplusMs : 0, now);
    }

    private static bool HasExpired(RebalanceRound round, TimingProfile timings, Instant now) =>
        now.MonotonicMs - round.Started.MonotonicMs > timings.IntentTtlMs;

    private void End(RebalanceRound round, long retryInMs, Instant now)
    {
        if (retryInMs > 0) _retryMs[round.Model] = now.MonotonicMs + retryInMs;
        (_round, replication.SpaceFreedFor) = (null, null);
    }

    /// <summary>
    /// Returns <paramref name="copies"/> plus one for each node that started freeing space for the model before this
    /// node did; null if that meets the target. This keeps all nodes from freeing space at once, which could leave
    /// other models with fewer replicas than this one.
    /// </summary>
    private static int? CountCopies(SwarmView view, Hash256 model, int copies, long roundStartedMs)
    {
        var tickets = view.Models.SelectMany(other => other.Intents).Where(intent => intent.Beneficiary == model)
            .Select(intent => intent.Ticket).ToList();
        var own = tickets.Where(ticket => ticket.Node == view.Self && ticket.IssuedMs >= roundStartedMs)
            .DefaultIfEmpty(new ReleaseTicket(long.MaxValue, view.Self)).Min();
        var earlier = tickets.Where(ticket => ticket.Node != view.Self && ticket.CompareTo(own) < 0)
            .Select(ticket => ticket.Node).Distinct().Select(view.Nodes.GetValueOrDefault).OfType<NodeView>();
        copies += FailureDomains.PickIndependent(view, earlier).Count();
        return copies < view.Find(model)?.GetTarget(view.Policy) ? copies : null;
    }
}
