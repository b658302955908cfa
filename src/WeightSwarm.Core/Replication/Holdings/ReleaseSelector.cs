using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Allocation;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>A model slice that this node has selected for deletion.</summary>
/// <param name="Reason">Why it is deleted.</param>
/// <param name="DelayMs">Delay before the deletion may be announced.</param>
/// <param name="DeadlineUnixMs">When it is deleted even without proof of other replicas; null for never.</param>
/// <param name="BlockedReason">Why it may not be deleted now, or null if it may.</param>
internal sealed record ReleaseCandidate(
    ReleaseReason Reason, long DelayMs, long? DeadlineUnixMs, string? BlockedReason)
{
    /// <inheritdoc cref="ReleaseInput.CopiesToLeave"/>
    public int? CopiesToLeave { get; init; }

    /// <summary>
    /// The replicas that a handover must leave instead of the target, because no other node can take a further one;
    /// null if one can.
    /// </summary>
    public int? Floor { get; init; }

    /// <summary>The nodes whose copies a handover is waiting for.</summary>
    public ImmutableArray<NodeId> Takers { get; init; } = [];

    /// <summary>Whether the cause is local: a drain, a reduced quota, or a full or failing disk.</summary>
    public bool IsOwnerRequested => Reason is not (ReleaseReason.Trim or ReleaseReason.MakeRoom);

    /// <summary>Sets <see cref="ReleaseInput.CopiesToLeave"/>. A floor applies only if more is not in sight.</summary>
    public ReleaseInput ApplyTo(ReleaseInput input)
    {
        if (Floor is not { } floor || CopiesToLeave is not null) return input with { CopiesToLeave = CopiesToLeave };
        if (floor >= input.Target || ReleaseProcedure.CountSeen(input) >= input.Target) return input;
        var usual = input with { CopiesToLeave = ReplicationPolicy.HandoverFloor };
        return ReleaseProcedure.CountSeen(usual) >= ReplicationPolicy.HandoverFloor ? usual
            : input with { CopiesToLeave = floor };
    }
}

/// <summary>
/// Selects the slices to delete from this node. When the owner wants space back, those that cost least go first. A
/// replica that has been surplus for a week is also selected, unless the URL that its model came from no longer serves
/// the same files.
/// </summary>
internal sealed class ReleaseSelector(
    ReplicationState replication, SpaceRebalancer rebalancer, SurplusTimers surplus, SplitMix64 random)
{
    // Two owners who give up the same copy each see it blocked by the other. If both chose again in every pass, they
    // would swap forever, so each keeps its choice for a random number of passes below this.
    private const int MaxPassesUntilReview = 10;

    private SortedDictionary<(Hash256 Model, int Slice), ReleaseCandidate> _candidates = [];
    private long _reviewAtMs = long.MinValue;
    private ReplicationPolicy? _policy;
    private bool _awaitsSurplus;

    /// <summary>
    /// Whether deletions are pending: a model slice is selected for deletion, a surplus slice is in its waiting period,
    /// or space is being freed for another model.
    /// </summary>
    public bool IsWaiting => _candidates.Count > 0 || _awaitsSurplus || rebalancer.IsActive;

    public SpaceRebalancer Rebalancer => rebalancer;

    public IReadOnlyDictionary<(Hash256 Model, int Slice), ReleaseCandidate> All => _candidates;

    public PeerReplicaFinder CreateFinder(SwarmView view, Instant now) =>
        new(view, view.Self, now) { NeedsSpace = replication.Plan.LacksSpace };

    public ReleaseCandidate? Find(Hash256 model, int slice) => _candidates.GetValueOrDefault((model, slice));

    /// <summary>Returns the model slices whose disk space the owner wants back, by model.</summary>
    public SortedDictionary<Hash256, SliceSet> GetOwnerRequested() => new(_candidates
        .Where(w => w.Value.IsOwnerRequested).GroupBy(w => w.Key.Model)
        .ToImmutableSortedDictionary(g => g.Key, g => SliceSet.Create(g.Select(w => w.Key.Slice))));

    /// <summary>Returns the name under which a reason for deleting a replica is published to other nodes.</summary>
    public static string FormatReason(ReleaseReason reason) => reason switch
    {
        ReleaseReason.Trim => "trim",
        ReleaseReason.MakeRoom => "make-room",
        ReleaseReason.LowSpace => "low-space",
        ReleaseReason.DiskFault => "disk-fault",
        ReleaseReason.Shrink => "shrink",
        _ => "drain",
    };

    /// <summary>
    /// Recomputes which slices to delete. For each request to free space, prefers the slices that were selected for it
    /// before.
    /// </summary>
    public void Choose(
        SwarmView view, ImmutableArray<FreeUpSpaceRequest> demands, ReleaseConditions conditions, Instant now)
    {
        var finder = CreateFinder(view, now);
        var before = _candidates;
        _candidates = SelectRequested(demands, finder);
        foreach (var (key, candidate) in _candidates.ToList())
            _candidates[key] = candidate with
            {
                DelayMs = before.GetValueOrDefault(key)?.DelayMs ?? random.NextBelow(view.Policy.Timings.ReleaseStepMs),
            };
        if (!demands.IsEmpty && now.MonotonicMs >= _reviewAtMs)
            _reviewAtMs = now.MonotonicMs + random.NextBelow(MaxPassesUntilReview * view.Policy.Timings.PlanMs);
        rebalancer.Update(view, isAllowed: demands.IsEmpty && conditions.BlockedReason is null, now);
        foreach (var slice in rebalancer.Releases)
            _candidates.TryAdd(
                (slice.Model, slice.Slice),
                new ReleaseCandidate(ReleaseReason.MakeRoom, 0, DeadlineUnixMs: null, BlockedReason: null)
                {
                    CopiesToLeave = slice.CopiesToLeave,
                });
        ChooseTrims(view, before, finder, conditions, now);
    }

    /// <summary>
    /// Returns the slices that the next <see cref="Choose"/> would select for the requests, without their delays. A
    /// later request for the same slice takes precedence.
    /// </summary>
    public SortedDictionary<(Hash256 Model, int Slice), ReleaseCandidate> SelectRequested(
        ImmutableArray<FreeUpSpaceRequest> demands, PeerReplicaFinder finder)
    {
        var requested = demands.SelectMany(demand => Select(demand, finder).Select(key => (Key: key, Demand: demand)))
            .ToList();
        SortedDictionary<(Hash256 Model, int Slice), ReleaseCandidate> candidates = [];
        if (requested.Count == 0) return candidates;

        var forecast = new HandoverForecast(
            finder.View, requested.Select(each => each.Key), finder.Now, isOptimistic: false);
        foreach (var ((model, slice), demand) in requested)
        {
            var floor = demand.MayLeaveOneCopy.Contains(model) ? 1 : ReplicationPolicy.HandoverFloor;
            candidates[(model, slice)] = new(demand.Reason, DelayMs: 0, demand.DeadlineUnixMs, BlockedReason: null)
            {
                CopiesToLeave = demand.AcceptsOneCopy ? 1 : null,
                Floor = !demand.NeedsTarget && forecast.IsExhausted(model, slice) ? floor : null,
                Takers = forecast.ListTakers(model, slice),
            };
        }
        return candidates;
    }

    private IEnumerable<(Hash256 Model, int Slice)> Select(FreeUpSpaceRequest demand, PeerReplicaFinder finder)
    {
        var copies = demand.From.SelectMany(held => Rate(held.Key, held.Value, finder))
            .Select(copy => copy with
            {
                IsLeaving = Find(copy.Model, copy.Slice)?.Reason == demand.Reason,
            }).ToList();
        var earlier = copies.FindAll(copy => copy.IsLeaving);
        var keepsChoice = finder.Now.MonotonicMs < _reviewAtMs && earlier.Sum(copy => copy.Bytes) >= demand.Bytes;
        var chosen = demand.DeadlineUnixMs is not null || demand.AcceptsOneCopy
            ? CopySelector.SelectForErasure(copies, demand.Bytes)
            : CopySelector.SelectForHandover(keepsChoice ? earlier : copies, demand.Bytes);
        return chosen.Select(copy => (copy.Model, copy.Slice));
    }

    private IEnumerable<ValuedCopy> Rate(Hash256 model, SliceSet offered, PeerReplicaFinder finder)
    {
        var (own, isPinned) = (replication.Holdings.GetReleasable(model), replication.Pinned.Contains(model));
        var seen = finder.FindModel(model);
        var rated = seen is not null ? ValuedCopy.Rate(finder.View, seen, own, isPinned, finder.Now) : [];
        foreach (var slice in offered.Slices.Where(own.Contains))
        {
            var bytes = slice < seen?.Entry.Slices ? seen.Entry.GetSliceBytes(slice) : 1;
            yield return rated.ElementAtOrDefault(slice)
                ?? ValuedCopy.RateUntracked(model, slice, bytes, isPinned, isWithdrawn: false);
        }
    }

    private void ChooseTrims(
        SwarmView view, SortedDictionary<(Hash256 Model, int Slice), ReleaseCandidate> before,
        PeerReplicaFinder finder, ReleaseConditions conditions, Instant now)
    {
        // A change of policy restarts the wait, so that a mistake can be undone before anything is trimmed.
        if ((_policy ??= view.Policy) != view.Policy) surplus.Update([], now.UnixMs);
        _policy = view.Policy;
        _awaitsSurplus = !surplus.IsEmpty;
        // The view is incomplete after every start and every sleep, which must not restart the wait.
        if (conditions.BlockedReason is not null) return;
        // Nor must a holder's night: the planner does not replace its replica, so it would not refetch this one.
        // A fragment waits in advance, so that it can go as soon as its space is needed.
        var awake = PeerReplicaFinder.AssumeSleepersOnline(view, now);
        var expected = new PeerReplicaFinder(awake, view.Self, now) { NeedsSpace = true };
        var slices = view.Models.Where(model => MayBeSurplus(model, view))
            .SelectMany(model => replication.Holdings.GetReleasable(model.Entry.ModelId).Slices
                .Select(slice => (Model: model.Entry.ModelId, Slice: slice)))
            .Where(key => !_candidates.ContainsKey(key) && expected.IsSurplus(key.Model, key.Slice)).ToList();
        surplus.Update(slices, now.UnixMs);
        var timings = view.Policy.Timings;
        _awaitsSurplus = false;
        foreach (var key in slices)
            if (now.UnixMs - surplus.GetSinceMs(key.Model, key.Slice) < timings.SurplusMs) _awaitsSurplus = true;
            else if (finder.IsSurplus(key.Model, key.Slice))
                _candidates[key] = new ReleaseCandidate(
                    ReleaseReason.Trim,
                    before.GetValueOrDefault(key)?.DelayMs ?? random.NextBelow(timings.ReleaseJitterMs),
                    DeadlineUnixMs: null, CheckEntrySettled(view.Find(key.Model)!, timings, now));
    }

    /// <summary>
    /// Cheaply rules out models that cannot have surplus replicas. These include pinned models, models that may be
    /// impossible to download again from their original URL, and models of which no node stores some slice.
    /// </summary>
    private bool MayBeSurplus(ModelView model, SwarmView view) =>
        model.Holders.Count(holder => holder.Node != view.Self) >= model.GetCataloguedTarget(view.Policy)
        && !model.Origin.HasChanged && !replication.Pinned.Contains(model.Entry.ModelId)
        && !ModelAllocation.LacksHolder(model);

    private static string? CheckEntrySettled(ModelView model, TimingProfile timings, Instant now)
    {
        var settle = model.IsFounderEntry ? timings.EntrySettleMs : timings.CuratorSettleMs;
        return now.UnixMs - model.ChangedMs < settle
            ? $"the model's catalogue entry changed less than {DurationFormatter.FormatCompact(settle)} ago" : null;
    }
}
