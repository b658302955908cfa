using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Tracks the slices that this node holds and fetches, and publishes its holdings and claims. A plan becomes claims and
/// fetches, and finished fetches become holdings. Never blocks: the driver performs the outputs and reports the
/// results.
/// </summary>
internal sealed class ReplicationState(NodeId self, Outbox outbox, Publisher publisher)
{
    private readonly SortedDictionary<Hash256, Held> _held = [];
    private readonly SortedDictionary<(Hash256 Model, int Slice), Fetch> _fetching = [];
    private readonly SortedSet<(Hash256 Model, int Slice)> _recalled = [];
    private readonly Planner _planner = new();
    private CoreInput.RoomChanged _room = new(0, 0, 0);
    private long _nextPassMs = long.MinValue;
    private long? _oldestPublishedMs;
    // No record is due before this time. Reset by any change to the held or fetching slices.
    private long _stillUntilMs = long.MinValue;

    private sealed class Held
    {
        public SliceSet Slices { get; set; } = SliceSet.Empty;
        public SliceSet Releasing { get; set; } = SliceSet.Empty;
        public SliceSet Trash { get; set; } = SliceSet.Empty;
        public SliceSet Away { get; set; } = SliceSet.Empty;
        public long AwaySinceMs { get; set; }
        public bool InPlace { get; set; }

        /// <summary>
        /// Whether an earlier run held part of the model and this run has not yet reported what remains.
        /// </summary>
        public bool IsRecalled { get; set; }
        public bool Dirty { get; set; }
        public long PublishedMs { get; set; } = long.MinValue;

        /// <summary>Id of the last published holding.</summary>
        public Hash256 PublishedId { get; set; }
    }

    private sealed record Fetch(PlanStep Step, long ClaimedUnixMs, int Percent, int PublishedPercent, long PublishedMs)
    {
        public PartMap Parts { get; init; } = PartMap.Empty;
    }

    public Plan Plan { get; private set; } = Plan.Empty;

    public bool StormBreakerOpen { get; set; }

    /// <summary>Whether another node is running with this node's key.</summary>
    public bool IsCloned { get; set; }

    public int Health { get; set; }

    public bool Draining { get; set; }

    public Declines Declines { get; set; } = Declines.None;

    /// <summary>Models that can currently be fetched from their origin.</summary>
    public ImmutableSortedSet<Hash256> Origins { get; set; } = [];

    public ImmutableSortedDictionary<Hash256, SliceSet> HeldSlices =>
        _held.Where(h => !h.Value.Slices.IsEmpty).ToImmutableSortedDictionary(h => h.Key, h => h.Value.Slices);

    public ImmutableSortedDictionary<Hash256, SliceSet> FetchingSlices => _fetching.Keys
        .GroupBy(f => f.Model).ToImmutableSortedDictionary(g => g.Key, g => SliceSet.Of(g.Select(f => f.Slice)));

    /// <summary>Models that are held, in the trash, being fetched, or possibly held by an earlier run.</summary>
    public IEnumerable<Hash256> Concerns => _held
        .Where(h => !h.Value.Slices.IsEmpty || !h.Value.Trash.IsEmpty || h.Value.IsRecalled).Select(h => h.Key)
        .Concat(_fetching.Keys.Concat(_recalled).Select(f => f.Model));

    public void RoomChanged(CoreInput.RoomChanged room) => _room = room;

    public void SlicesHeld(Hash256 model, SliceSet slices, bool inPlace)
    {
        var held = HeldOf(model);
        held.InPlace |= inPlace;
        held.IsRecalled = false;
        held.Slices = SliceSet.Of(held.Slices.Slices.Union(slices.Slices));
        // End the fetch whatever the source: the owner may have added a slice that was being fetched.
        foreach (var slice in slices.Slices) _fetching.Remove((model, slice));
        held.Trash = SliceSet.Of(held.Trash.Slices.Except(slices.Slices));
        held.Dirty = true;
    }

    /// <summary>Returns the slices of a model that are stored in a donation. Only these can be released.</summary>
    public SliceSet Releasable(Hash256 model) =>
        _held.TryGetValue(model, out var held) && !held.InPlace
            ? SliceSet.Of(held.Slices.Slices.Except(held.Away.Slices))
            : SliceSet.Empty;

    /// <summary>Slices in this node's trash, by model id.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> TrashedSlices =>
        _held.Where(h => !h.Value.Trash.IsEmpty).ToImmutableSortedDictionary(h => h.Key, h => h.Value.Trash);

    /// <summary>Sets the slices of a model that are in the trash.</summary>
    public void TrashHeld(Hash256 model, SliceSet slices)
    {
        if (slices.IsEmpty && !_held.ContainsKey(model)) return;
        var held = HeldOf(model);
        held.Dirty |= !held.Trash.Equals(slices);
        held.Trash = SliceSet.Of(slices.Slices.Except(held.Slices.Slices));
    }

    /// <summary>
    /// Sets the slices whose space the owner wants back. They are published so that other nodes replace them.
    /// </summary>
    public void OwnerWants(IReadOnlyDictionary<Hash256, SliceSet> slices)
    {
        foreach (var (model, held) in _held)
        {
            var wanted = slices.GetValueOrDefault(model, SliceSet.Empty);
            if (held.Releasing.Equals(wanted)) continue;
            held.Releasing = wanted;
            held.Dirty = true;
            _stillUntilMs = long.MinValue;
        }
    }

    /// <summary>
    /// Publishes the holding without a slice, before its data moves to the trash. Only releases call this.
    /// </summary>
    public void GiveUp(Hash256 model, int slice, Pace pace, Instant now)
    {
        var held = HeldOf(model);
        held.Slices = held.Slices.Without(slice);
        held.Releasing = held.Releasing.Without(slice);
        held.Trash = held.Trash.With(slice);
        PublishHolding(model, held, pace, now);
    }

    /// <summary>
    /// Sets the slices whose volume is unavailable and publishes the change immediately. They remain held, like the
    /// replicas of an offline node.
    /// </summary>
    public void SlicesAway(Hash256 model, SliceSet slices, Pace pace, Instant now)
    {
        if (slices.IsEmpty && !_held.ContainsKey(model)) return;
        var held = HeldOf(model);
        var away = SliceSet.Of(slices.Slices.Intersect(held.Slices.Slices));
        if (held.Away.Equals(away)) return;
        held.Away = away;
        held.AwaySinceMs = away.IsEmpty ? 0 : held.AwaySinceMs > 0 ? held.AwaySinceMs : now.UnixMs;
        PublishHolding(model, held, pace, now);
    }

    public void SliceVerified(Hash256 model, int slice) =>
        SlicesHeld(model, SliceSet.Of([slice]), inPlace: false);

    /// <summary>Immediately publishes the holding without a lost slice.</summary>
    public void SliceLost(Hash256 model, int slice, Pace pace, Instant now)
    {
        // Even an empty holding would reveal the id of a model that this node never offered.
        if (!_held.ContainsKey(model)) return;
        var held = HeldOf(model);
        held.Slices = held.Slices.Without(slice);
        held.Away = held.Away.Without(slice);
        PublishHolding(model, held, pace, now);
    }

    /// <summary>Retracts the holding of a model with one record; does nothing if it was never reported.</summary>
    public void DropModel(Hash256 model, Pace pace, Instant now)
    {
        if (!_held.TryGetValue(model, out var held)
            || held is { Slices.IsEmpty: true, Trash.IsEmpty: true, Dirty: false, InPlace: false }) return;
        _held.Remove(model);
        PublishHolding(model, HeldOf(model), pace, now);
    }

    public void Progress(CoreInput.SliceProgress now)
    {
        _stillUntilMs = long.MinValue;
        if (_fetching.TryGetValue((now.Model, now.Slice), out var fetch))
            _fetching[(now.Model, now.Slice)] =
                fetch with { Percent = Math.Max(now.Percent, fetch.Percent), Parts = now.Parts };
    }

    public void FetchFailed(Hash256 model, int slice, Pace pace, Instant now)
    {
        if (_fetching.Remove((model, slice), out var fetch)) PublishClaim(fetch, cancelled: true, pace, now);
    }

    /// <summary>Marks a claim left over from an earlier run for withdrawal.</summary>
    public void RecallClaim(Hash256 model, int slice) => _recalled.Add((model, slice));

    /// <summary>Whether a planner pass is due.</summary>
    public bool IsPlanDue(Instant now) => now.MonotonicMs >= _nextPassMs;

    /// <summary>Time (monotonic) of the next planner pass.</summary>
    public long PlanDueMs => _nextPassMs;

    /// <summary>
    /// Returns the time (monotonic) at which the next record is due. During startup recovery, ignores records that wait
    /// for the recovery to finish.
    /// </summary>
    public long NextDueMs(Pace pace, bool takesUp, Instant now)
    {
        if (_recalled.Count > 0) return now.MonotonicMs;
        if (now.MonotonicMs < _stillUntilMs) return _stillUntilMs;
        var (due, waits) = (long.MaxValue, false);
        foreach (var held in _held.Values)
            if (takesUp && held.IsRecalled) waits = true;
            else if (held.Dirty && held.PublishedMs == long.MinValue) return now.MonotonicMs;
            else if (held.Dirty) due = Math.Min(due, held.PublishedMs + pace.HoldingGapMs);
        foreach (var fetch in _fetching.Values)
            if (fetch.Percent > fetch.PublishedPercent)
                due = Math.Min(due, fetch.PublishedMs + (fetch.Percent - fetch.PublishedPercent >= 10
                    ? pace.HoldingGapMs : pace.U0.ClaimTtlMs / 2));
        if (!waits) _stillUntilMs = due;
        return due;
    }

    /// <summary>Runs a planner pass, then starts and cancels fetches according to the plan.</summary>
    public void DoPlan(SwarmView view, bool quiet, Instant now)
    {
        Plan = _planner.Plan(view, Situation(quiet), now);
        _nextPassMs = PlanStanding.NextPassMs(view, Plan, now);
        foreach (var step in Plan.Steps)
        {
            if (step.Action == PlanAction.Take) Start(step, view.Policy.Pace, now);
            else if (step.Action == PlanAction.Cancel) Cancel(step, view.Policy.Pace, now);
        }
    }

    /// <summary>
    /// Publishes changed holdings and the claims of fetches that have progressed. Holdings from earlier runs are not
    /// retracted during startup recovery.
    /// </summary>
    public void Update(Pace pace, bool takesUp, Instant now)
    {
        foreach (var (model, slice) in _recalled)
            if (!_fetching.ContainsKey((model, slice)))
                TakeBackClaim(model, slice, pace);
        _recalled.Clear();
        if (now.MonotonicMs < _stillUntilMs) return;
        foreach (var (model, held) in _held)
            if (!(takesUp && held.IsRecalled) && IsDue(held, pace, now))
                PublishHolding(model, held, pace, now);
        foreach (var (key, fetch) in _fetching.ToList())
            if (IsWorthPublishing(fetch, pace, now))
                _fetching[key] = PublishClaim(fetch, cancelled: false, pace, now);
    }

    /// <summary>
    /// Registers a holding from an earlier run, so that a new one is published even if nothing is held. Slices that are
    /// still unavailable keep their original <paramref name="awaySinceMs"/>.
    /// </summary>
    public void RecallHolding(Hash256 model, long awaySinceMs)
    {
        var isKnown = _held.ContainsKey(model);
        var held = HeldOf(model);
        held.AwaySinceMs = awaySinceMs;
        // If recovery finds nothing, publish an empty holding then instead of waiting for the lease to expire.
        if (!isKnown) held.IsRecalled = held.Dirty = true;
    }

    /// <summary>
    /// Republishes all holdings at the next tick, because the network has newer records from this node.
    /// </summary>
    public void PublishAgain()
    {
        foreach (var held in _held.Values) held.Dirty = true;
        _stillUntilMs = long.MinValue;
    }

    /// <summary>Time (monotonic) at which the oldest holding of this run was published.</summary>
    public long OldestPublishedMs => _oldestPublishedMs ??= _held.Values.Where(h => h.PublishedMs != long.MinValue)
        .Select(h => h.PublishedMs).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>
    /// Returns up to <paramref name="max"/> current holdings published by this run and, during startup recovery, by
    /// earlier runs. The rest are marked for republishing, since a record from a clone cannot be trusted.
    /// </summary>
    public IReadOnlyList<Record> Standing(int max, bool takesUp)
    {
        List<Record> standing = [];
        foreach (var (model, held) in _held)
        {
            var isSaid = held.PublishedMs != long.MinValue;
            if (!isSaid && !(takesUp && held.IsRecalled)) continue;
            if (standing.Count < max && publisher.Find(RecordKind.Holding, model.ToArray()) is { } record &&
                (!isSaid || record.Id == held.PublishedId))
                standing.Add(record);
            else (held.Dirty, _stillUntilMs) = (true, long.MinValue);
        }
        return standing;
    }

    private static bool IsDue(Held held, Pace pace, Instant now) =>
        held.Dirty && (held.PublishedMs == long.MinValue || now.MonotonicMs - held.PublishedMs >= pace.HoldingGapMs);

    /// <summary>Publishes every 10 %, and any progress before the shortest claim lifetime would expire.</summary>
    private static bool IsWorthPublishing(Fetch fetch, Pace pace, Instant now)
    {
        var (grown, age) = (fetch.Percent - fetch.PublishedPercent, now.MonotonicMs - fetch.PublishedMs);
        return grown >= 10 && age >= pace.HoldingGapMs || grown > 0 && age >= pace.U0.ClaimTtlMs / 2;
    }

    /// <summary>
    /// Returns the size of the fetches for which the driver has not reserved space yet. Without it, successive passes
    /// would allocate the same space again, and other nodes would wait for claims that cannot complete.
    /// </summary>
    private long UnreservedBytes() => _room.Reserved is not { } reserved ? 0 : _fetching
        .Where(f => !reserved.GetValueOrDefault(f.Key.Model, SliceSet.Empty).Contains(f.Key.Slice))
        .Sum(f => f.Value.Step.Bytes);

    private OwnSituation Situation(bool quiet) => Situation(quiet, UnreservedBytes());

    private OwnSituation Situation(bool quiet, long unreserved) => new()
    {
        RoomBytes = Math.Max(0, _room.RoomBytes - unreserved),
        ModelRooms = unreserved == 0 ? _room.ModelRooms : _room.ModelRooms
            .ToImmutableSortedDictionary(m => m.Key, m => Math.Max(0, m.Value - unreserved)),
        DonatedBytes = _room.DonatedBytes,
        Fetching = FetchingSlices,
        Held = HeldSlices,
        Health = Health,
        InStartupQuiet = quiet,
        StormBreakerOpen = StormBreakerOpen,
        IsCloned = IsCloned,
        Draining = Draining,
        IsPaused = _room.IsPaused,
        Declines = Declines,
        Origins = Origins,
    };

    private void Start(PlanStep step, Pace pace, Instant now)
    {
        if (_fetching.ContainsKey((step.Model, step.Slice))) return;
        var fetch = new Fetch(step, now.UnixMs, 0, 0, now.MonotonicMs);
        _fetching[(step.Model, step.Slice)] = PublishClaim(fetch, cancelled: false, pace, now);
        outbox.Add(new CoreOutput.StartFetch(step.Model, step.Slice));
    }

    private void Cancel(PlanStep step, Pace pace, Instant now)
    {
        if (!_fetching.Remove((step.Model, step.Slice), out var fetch)) return;
        PublishClaim(fetch, cancelled: true, pace, now);
        outbox.Add(new CoreOutput.StopFetch(step.Model, step.Slice));
    }

    private Fetch PublishClaim(Fetch fetch, bool cancelled, Pace pace, Instant now)
    {
        var body = new V1.Claim
        {
            Epoch = Plan.Epoch,
            Score = fetch.Step.Score,
            ProgressPercent = (uint)fetch.Percent,
            Cancelled = cancelled,
            ClaimedMs = (ulong)fetch.ClaimedUnixMs,
            Parts = Google.Protobuf.ByteString.CopyFrom((cancelled ? PartMap.Empty : fetch.Parts).ToArray()),
        };
        var ttl = Math.Max(pace.Take(fetch.Step.Urgency).ClaimTtlMs, 1000);
        publisher.Publish(RecordKind.Claim, RecordBodies.SliceSubject(fetch.Step.Model, fetch.Step.Slice), body,
            Math.Min(ttl, pace.LeaseTtlMs));
        return fetch with { PublishedPercent = fetch.Percent, PublishedMs = now.MonotonicMs };
    }

    private void TakeBackClaim(Hash256 model, int slice, Pace pace) => publisher.Publish(
        RecordKind.Claim, RecordBodies.SliceSubject(model, slice), new V1.Claim { Cancelled = true },
        Math.Min(pace.U2.ClaimTtlMs, pace.LeaseTtlMs));

    private void PublishHolding(Hash256 model, Held held, Pace pace, Instant now)
    {
        held.Dirty = held.IsRecalled = false;
        held.PublishedMs = now.MonotonicMs;
        _oldestPublishedMs = null;
        var body = new V1.Holding
        {
            Verified = Google.Protobuf.ByteString.CopyFrom(held.Slices.ToBitmap()),
            Releasing = Google.Protobuf.ByteString.CopyFrom(held.Releasing.ToBitmap()),
            Trash = Google.Protobuf.ByteString.CopyFrom(held.Trash.ToBitmap()),
            InPlace = held.InPlace,
            Away = Google.Protobuf.ByteString.CopyFrom(held.Away.ToBitmap()),
            AwaySinceMs = held.Away.IsEmpty ? 0 : (ulong)held.AwaySinceMs,
        };
        held.PublishedId = publisher.Publish(RecordKind.Holding, model.ToArray(), body, pace.LeaseTtlMs).Id;
    }

    private Held HeldOf(Hash256 model)
    {
        _stillUntilMs = long.MinValue;
        if (!_held.TryGetValue(model, out var held)) _held[model] = held = new Held();
        return held;
    }

    public override string ToString() => $"{self.Brief} holds parts of {_held.Count} models";
}
