using Google.Protobuf;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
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
/// Tracks the model slices that this node stores, and publishes them as holdings (one record per model). Runs the
/// planner and passes its fetches to <see cref="ActiveFetchTracker"/>. Never blocks: the daemon does the I/O and
/// reports the results.
/// </summary>
internal sealed class ReplicationState(CoreOutbox outbox, OwnRecordPublisher publisher)
{
    private readonly SortedDictionary<Hash256, StoredSlicesOfModel> _held = [];
    private readonly ActiveFetchTracker _fetches = new(outbox, publisher);
    private readonly ReplicationPlanner _planner = new();
    private SwarmView? _plannedView;
    private long? _oldestPublishedMs;
    // Whether every holding is marked as dirty, so that thousands of requests to republish cost one pass.
    private bool _areAllDirty;
    // No record is due before this time. Reset by any change to the held or fetching slices.
    private long _idleUntilMs = long.MinValue;

    private sealed class StoredSlicesOfModel
    {
        public SliceSet Slices { get; set; } = SliceSet.Empty;
        public SliceSet Releasing { get; set; } = SliceSet.Empty;
        public SliceSet Trash { get; set; } = SliceSet.Empty;
        public SliceSet Away { get; set; } = SliceSet.Empty;
        public long AwaySinceMs { get; set; }
        public ByteString Commits { get; set; } = ByteString.Empty;
        public bool InPlace { get; set; }

        /// <summary>Whether the previous run advertised the model, which has not been loaded from disk yet.</summary>
        public bool IsAwaitingRecovery { get; set; }
        public bool Dirty { get; set; }

        /// <summary>Whether the holding must be signed again even if it is unchanged.</summary>
        public bool NeedsNewLease { get; set; }

        /// <summary>When the holding's lease started, which may be in an earlier run.</summary>
        public long PublishedMs { get; set; } = long.MinValue;

        /// <summary>The earliest time at which a change is published.</summary>
        public long NextChangeMs { get; set; }

        /// <summary>Id of the holding record that was last published for the model.</summary>
        public Hash256 PublishedId { get; set; }

        public bool IsPublishedEmpty { get; set; }

        /// <summary>Whether a change may skip the gap between holdings, because peers know of no slice yet.</summary>
        public bool IsFirstReport => PublishedMs == long.MinValue || HasGainedFirstSlice;

        private bool HasGainedFirstSlice => IsPublishedEmpty && !Slices.IsEmpty;
    }

    public ReplicationPlan Plan { get; private set; } = ReplicationPlan.Empty;

    /// <summary>Whether this node has become able to take on more fetches since the last planner pass.</summary>
    public bool HasNewCapacity { get; private set; }

    /// <summary>Whether many nodes went offline together, which suspends deletions and audit verdicts.</summary>
    public bool IsMassOutage { get; set; }

    /// <summary>Whether a mass outage also holds back the repairs that are not urgent.</summary>
    public bool CircuitBreakerOpen { get; set; }

    /// <summary>Whether another node is running with this node's key.</summary>
    public bool IsCloned { get; set; }

    public int Health { get; set; }

    public bool Draining { get; set; }

    public ModelDeclineRuleSet Declines { get; set; } = ModelDeclineRuleSet.None;

    /// <summary>The pinned models: those that the owner wants this node to store in full.</summary>
    public ImmutableSortedSet<Hash256> Pinned { get; private set; } = [];

    /// <summary>The slices to fetch into space just freed by deleting other replicas; null if none.</summary>
    public (Hash256 Model, SliceSet Slices)? SpaceFreedFor { get; set; }

    /// <summary>The slices cached for clients of the HTTP endpoint. Not included in <see cref="HeldSlices"/>.</summary>
    public ReadThroughCache Cache { get; } = new(outbox);

    /// <summary>Bytes of model slices that are only cached, and can be evicted to make space for replicas.</summary>
    public long SpareCacheBytes { get; set; }

    public CoreInput.CapacityChanged Space { get; private set; } = new(0, 0, 0);

    /// <summary>
    /// Bytes available for another slice: the free space of the emptiest volume, plus <see cref="SpareCacheBytes"/>,
    /// minus what running fetches have yet to reserve.
    /// </summary>
    public long FreeBytes => Math.Max(0, Space.AvailableBytes + SpareCacheBytes - _fetches.GetUnreservedBytes(Space));

    /// <summary>Models that can currently be downloaded from their origin URL.</summary>
    public ImmutableSortedSet<Hash256> Origins { get; set; } = [];

    /// <summary>The stored slices by model, without empty sets. Kept up to date, so reading it costs nothing.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> HeldSlices { get; private set; } =
        ImmutableSortedDictionary<Hash256, SliceSet>.Empty;

    public ImmutableSortedDictionary<Hash256, SliceSet> FetchingSlices => _fetches.Slices;

    /// <summary>
    /// The models that this node must track: those that it stores, caches, fetches, has pinned or has in the trash, and
    /// those in its records from before the restart.
    /// </summary>
    public IEnumerable<Hash256> RelevantModels => _held
        .Where(h => !h.Value.Slices.IsEmpty || !h.Value.Trash.IsEmpty || h.Value.IsAwaitingRecovery).Select(h => h.Key)
        .Concat(_fetches.Models).Concat(Pinned).Concat(Cache.Stored.Keys);

    public bool IsFetching(Hash256 model, int slice) => _fetches.Contains(model, slice);

    public void OnFreeSpaceChanged(CoreInput.CapacityChanged space)
    {
        var hasResumed = Space.IsPaused && !space.IsPaused;
        HasNewCapacity |= space.DonatedBytes > Space.DonatedBytes || hasResumed;
        Space = space;
    }

    public void SetPinned(ImmutableSortedSet<Hash256> models)
    {
        HasNewCapacity |= !models.IsSubsetOf(Pinned);
        Pinned = models;
        foreach (var model in models) Promote(model);
    }

    /// <summary>
    /// Turns cached slices into advertised replicas, including those still downloading. Without
    /// <paramref name="slices"/>, applies to the whole model.
    /// </summary>
    public void Promote(Hash256 model, IEnumerable<int>? slices = null)
    {
        var stored = slices is null ? Cache.Unmark(model) : Cache.Unmark(model, slices);
        if (!stored.IsEmpty) AddHeldSlices(model, stored, inPlace: false);
    }

    public void AddHeldSlices(Hash256 model, SliceSet slices, bool inPlace)
    {
        if (inPlace) Cache.Unmark(model);
        slices = Cache.OnStored(model, slices);
        // Even an empty holding would tell other nodes what is being read here.
        if (slices.IsEmpty && Cache.HasMarks(model) && !_held.ContainsKey(model)) return;
        var held = GetOrAddHeld(model);
        held.InPlace |= inPlace;
        held.IsAwaitingRecovery = false;
        SetSlices(model, held, SliceSet.Create(held.Slices.Slices.Concat(slices.Slices)));
        // End the fetch whatever the source: the owner may have added a slice that was being fetched.
        foreach (var slice in slices.Slices) _fetches.Remove(model, slice);
        held.Trash = SliceSet.Create(held.Trash.Slices.Except(slices.Slices));
        held.Dirty = true;
    }

    /// <summary>Returns the deletable slices: not the user's own files, nor those on unavailable volumes.</summary>
    public SliceSet GetReleasable(Hash256 model) =>
        !_held.TryGetValue(model, out var held) || held.InPlace ? SliceSet.Empty
        : held.Away.IsEmpty ? held.Slices
        : SliceSet.Create(held.Slices.Slices.Except(held.Away.Slices));

    public ImmutableSortedDictionary<Hash256, SliceSet> TrashedSlices =>
        _held.Where(h => !h.Value.Trash.IsEmpty).ToImmutableSortedDictionary(h => h.Key, h => h.Value.Trash);

    public void SetTrash(Hash256 model, SliceSet slices)
    {
        if (slices.IsEmpty && !_held.ContainsKey(model)) return;
        var held = GetOrAddHeld(model);
        held.Dirty |= !held.Trash.Equals(slices);
        held.Trash = SliceSet.Create(slices.Slices.Except(held.Slices.Slices));
    }

    /// <summary>
    /// Sets the attached commits to advertise. A change is published immediately, unless the model may still be loading
    /// from disk, when the holding would withdraw its slices.
    /// </summary>
    public void SetCommits(Hash256 model, ByteString report, bool isRecovering, TimingProfile timings, Instant now)
    {
        var known = _held.GetValueOrDefault(model);
        if (report == (known?.Commits ?? ByteString.Empty)) return;
        var held = GetOrAddHeld(model);
        (held.Commits, held.Dirty) = (report, true);
        held.IsAwaitingRecovery |= known is null;
        if (!(isRecovering && held.IsAwaitingRecovery)) PublishHolding(model, held, timings, now);
    }

    /// <summary>Sets the slices whose space the owner is reclaiming, so that peers make replacement replicas.</summary>
    public void SetReleasing(IReadOnlyDictionary<Hash256, SliceSet> slices)
    {
        foreach (var (model, held) in _held)
        {
            var wanted = slices.GetValueOrDefault(model, SliceSet.Empty);
            // After a restart, a drain's requests arrive only when the models have been loaded.
            if (Draining && wanted.IsEmpty && !held.InPlace) continue;
            if (held.Releasing.Equals(wanted)) continue;
            held.Releasing = wanted;
            held.Dirty = true;
            _idleUntilMs = long.MinValue;
        }
    }

    /// <summary>
    /// Publishes that this node no longer has a model slice, before its data moves to the trash. Called only when a
    /// replica is deliberately deleted.
    /// </summary>
    public void ReleaseSlice(Hash256 model, int slice, TimingProfile timings, Instant now)
    {
        var held = GetOrAddHeld(model);
        SetSlices(model, held, held.Slices.Without(slice));
        held.Releasing = held.Releasing.Without(slice);
        held.Trash = held.Trash.With(slice);
        PublishHolding(model, held, timings, now);
    }

    /// <summary>
    /// Sets the model slices whose volume is unavailable and publishes the change immediately. They still count as
    /// stored, like the replicas of an offline node.
    /// </summary>
    public void SetUnavailableSlices(Hash256 model, SliceSet slices, TimingProfile timings, Instant now)
    {
        Cache.OnUnavailable(model, slices);
        if (slices.IsEmpty && !_held.ContainsKey(model)) return;
        var held = GetOrAddHeld(model);
        var away = SliceSet.Create(slices.Slices.Intersect(held.Slices.Slices));
        if (held.Away.Equals(away)) return;
        held.Away = away;
        held.AwaySinceMs = away.IsEmpty ? 0 : held.AwaySinceMs > 0 ? held.AwaySinceMs : now.UnixMs;
        PublishHolding(model, held, timings, now);
    }

    /// <summary>Starts fetching a model slice for a local program, unless the owner's rules block the model.</summary>
    public void OnFetchRequested(CatalogueEntry entry, int slice)
    {
        if (Declines.FindMatchingRule(entry) is not null) return;
        var model = entry.ModelId;
        if (!Pinned.Contains(model) && !IsFetching(model, slice)
            && !HeldSlices.GetValueOrDefault(model, SliceSet.Empty).Contains(slice)) Cache.Mark(model, slice);
        outbox.Add(new CoreOutput.StartFetchRequest(model, slice));
    }

    public void OnSliceVerified(Hash256 model, int slice, TimingProfile timings, Instant now)
    {
        var allowsPass = _fetches.OnVerified(model, slice, timings, now);
        // The next pass promotes the slice if the network needs it.
        HasNewCapacity |= allowsPass || Cache.IsMarked(model, slice);
        AddHeldSlices(model, SliceSet.Create([slice]), inPlace: false);
        // The next tick would publish a complete copy too. Only small models arrive fast enough to be worth batching.
        if (allowsPass && _plannedView?.Find(model)?.Entry.Slices is > 1 and var slices
            && _held.TryGetValue(model, out var held) && held.Slices.Count == slices)
            PublishHolding(model, held, timings, now);
    }

    /// <summary>Immediately stops advertising a damaged or missing slice.</summary>
    public void OnSliceLost(Hash256 model, int slice, TimingProfile timings, Instant now)
    {
        Cache.OnUnavailable(model, SliceSet.Create([slice]));
        // Even an empty holding would reveal the id of a model that this node never offered.
        if (!_held.ContainsKey(model)) return;
        var held = GetOrAddHeld(model);
        SetSlices(model, held, held.Slices.Without(slice));
        held.Away = held.Away.Without(slice);
        // Slices that arrive later may be in a donated folder, and must then be releasable.
        held.InPlace &= !held.Slices.IsEmpty;
        PublishHolding(model, held, timings, now);
    }

    /// <summary>Announces that this node no longer stores a model, if it ever announced storing it.</summary>
    public void DropModel(Hash256 model, TimingProfile timings, Instant now)
    {
        if (!_held.TryGetValue(model, out var held)
            || held is { Slices.IsEmpty: true, Trash.IsEmpty: true, Dirty: false, InPlace: false }) return;
        _held.Remove(model);
        HeldSlices = HeldSlices.Remove(model);
        // The files of attached commits stay in the state folder.
        GetOrAddHeld(model).Commits = held.Commits;
        PublishHolding(model, GetOrAddHeld(model), timings, now);
    }

    public void OnProgress(CoreInput.SliceFetchProgressed progress, TimingProfile timings, Instant now)
    {
        _idleUntilMs = long.MinValue;
        _fetches.OnProgress(progress, timings, now);
        HasNewCapacity |= _fetches.HasOutgrownPlan(timings);
    }

    /// <summary>Ends a failed fetch. The retry waits for a regular planner pass, to avoid a tight loop.</summary>
    public void OnFetchFailed(Hash256 model, int slice, TimingProfile timings, Instant now) =>
        _fetches.OnFailed(model, slice, timings, now);

    /// <summary>Schedules the withdrawal of a fetch claim that the previous run published.</summary>
    public void WithdrawStaleClaim(Hash256 model, int slice) => _fetches.AddStaleClaim(model, slice);

    /// <summary>Time (monotonic) of the next regular planner pass.</summary>
    public long PlanDueMs { get; private set; } = long.MinValue;

    /// <summary>
    /// Returns the monotonic time at which <see cref="Update"/> next has a record to publish. During startup, ignores
    /// models that are still being loaded from disk.
    /// </summary>
    public long GetNextDueMs(TimingProfile timings, bool isRecovering, Instant now)
    {
        if (_fetches.HasStaleClaims) return now.MonotonicMs;
        if (now.MonotonicMs < _idleUntilMs) return _idleUntilMs;
        var (due, waits) = (long.MaxValue, false);
        foreach (var held in _held.Values)
            if (isRecovering && held.IsAwaitingRecovery) waits = true;
            else if (held.Dirty && held.IsFirstReport) return now.MonotonicMs;
            else if (held.Dirty) due = Math.Min(due, held.NextChangeMs);
        due = Math.Min(due, _fetches.GetProgressDueMs(timings));
        if (!waits) _idleUntilMs = due;
        return due;
    }

    /// <summary>Runs a planner pass, then starts and cancels fetches according to the plan.</summary>
    public void RunPlanner(SwarmView view, bool quiet, Instant now)
    {
        var timings = view.Policy.Timings;
        Plan = _planner.Plan(view, CreatePlannerInput(view, quiet, now), now);
        (_fetches.Epoch, _plannedView) = (Plan.Epoch, view);
        (PlanDueMs, HasNewCapacity) = (ReplicationPlanExpiry.GetNextPassMs(view, Plan, now), false);
        foreach (var step in Plan.Steps)
        {
            if (step.Action == ReplicationPlanAction.Take) Start(step, timings, now);
            else if (step.Action == ReplicationPlanAction.Cancel) _fetches.Cancel(step, timings, now);
        }
        // The gap between holdings batches slices. After a model's last fetch there is nothing left to wait for.
        foreach (var model in _fetches.TakeFinishedModels())
            if (_held.TryGetValue(model, out var held) && held.Dirty)
                PublishHolding(model, held, timings, now);
    }

    /// <summary>
    /// Publishes the holding records and fetch claims that are due. A record of the previous run is left as it is until
    /// its model is loaded or startup has finished.
    /// </summary>
    public void Update(TimingProfile timings, bool isRecovering, Instant now)
    {
        _fetches.WithdrawStaleClaims(timings);
        if (now.MonotonicMs < _idleUntilMs) return;
        foreach (var (model, held) in _held)
            if (!(isRecovering && held.IsAwaitingRecovery) && IsDue(held, now))
                PublishHolding(model, held, timings, now);
        _fetches.PublishProgress(timings, now);
    }

    /// <summary>
    /// Records that the previous run advertised a model, so that its record is replaced even if no slices are found.
    /// </summary>
    public void RestoreHolding(Hash256 model, V1.Holding holding)
    {
        var isKnown = _held.ContainsKey(model);
        var held = GetOrAddHeld(model);
        held.AwaySinceMs = (long)holding.AwaySinceMs;
        if (!isKnown) held.Releasing = SliceSet.FromBitmap(holding.Releasing.Span, 8 * holding.Releasing.Length);
        if (!isKnown) held.Commits = holding.Commits;
        // If recovery finds nothing, publish an empty holding then instead of waiting for the lease to expire.
        if (!isKnown) held.IsAwaitingRecovery = held.Dirty = true;
    }

    /// <summary>
    /// Replaces every holding under this node's key that is wrong or about to expire. With
    /// <paramref name="isCloned"/>, replaces the others too, because the clone may overwrite their renewals.
    /// </summary>
    public void Republish(bool isCloned)
    {
        if (_areAllDirty && !isCloned) return;
        foreach (var held in _held.Values) (held.Dirty, held.NeedsNewLease) = (true, held.NeedsNewLease || isCloned);
        (_idleUntilMs, _areAllDirty) = (long.MinValue, true);
    }

    public void RepublishIfHeld(Hash256 model)
    {
        if (HeldSlices.ContainsKey(model)) GetOrAddHeld(model).Dirty = true;
    }

    /// <summary>The start of the oldest lease of a holding that this run has confirmed (monotonic).</summary>
    public long OldestPublishedMs => _oldestPublishedMs ??= _held.Values.Where(h => h.PublishedMs != long.MinValue)
        .Select(h => h.PublishedMs).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>
    /// Returns up to <paramref name="max"/> holding records whose leases can be renewed, and schedules the rest to be
    /// published again. Records that this run has not confirmed are returned only during startup, because another node
    /// with this node's key may have signed them. The oldest come first, since they depend on their renewal.
    /// </summary>
    public IReadOnlyList<Record> GetCurrentHoldings(int max, bool isRecovering)
    {
        List<Record> current = [];
        foreach (var (model, held) in _held)
        {
            var isPublished = held.PublishedMs != long.MinValue;
            if (!isPublished && !(isRecovering && held.IsAwaitingRecovery)) continue;
            bool IsCurrent(Record found) => !isPublished || found.Id == held.PublishedId;
            if (publisher.Find(RecordKind.Holding, model.ToArray()) is { } record && IsCurrent(record))
                current.Add(record);
            else (held.Dirty, _idleUntilMs) = (true, long.MinValue);
        }
        current.Sort(static (a, b) => (a.Seq, a.Id).CompareTo((b.Seq, b.Id)));
        foreach (var held in current.Skip(max).Select(record => GetOrAddHeld(RecordBodyCodec.GetModel(record))))
            held.Dirty = held.NeedsNewLease = true;
        return [.. current.Take(max)];
    }

    private static bool IsDue(StoredSlicesOfModel held, Instant now)
    {
        if (!held.Dirty) return false;
        return held.IsFirstReport || now.MonotonicMs >= held.NextChangeMs;
    }

    private LocalPlannerInput CreatePlannerInput(SwarmView view, bool quiet, Instant now)
    {
        var unreserved = _fetches.GetUnreservedBytes(Space);
        return new LocalPlannerInput
        {
            FreeBytes = FreeBytes,
            IntakeBytes = Space.IntakeBytes,
            FreeBytesByModel = unreserved == 0 ? Space.AvailableByModel : Space.AvailableByModel
                .ToImmutableSortedDictionary(m => m.Key, m => Math.Max(0, m.Value - unreserved)),
            Fetching = FetchingSlices,
            Paces = _fetches.MeasurePaces(view, now),
            Held = HeldSlices,
            Health = Health,
            InStartupQuiet = quiet,
            CircuitBreakerOpen = CircuitBreakerOpen,
            IsCloned = IsCloned,
            Draining = Draining,
            IsPaused = Space.IsPaused,
            Declines = Declines,
            Pinned = Pinned,
            SpaceFreedFor = SpaceFreedFor,
            Origins = Origins,
            Throughput = _fetches.MeasureThroughput(view.Policy.Timings, now),
        };
    }

    private void Start(ReplicationPlanStep step, TimingProfile timings, Instant now)
    {
        var isCached = Cache.GetStored(step.Model).Contains(step.Slice);
        Promote(step.Model, [step.Slice]);
        if (!isCached) _fetches.Start(step, timings, now);
    }

    private void PublishHolding(Hash256 model, StoredSlicesOfModel held, TimingProfile timings, Instant now)
    {
        held.Dirty = held.IsAwaitingRecovery = _areAllDirty = false;
        if (held.Slices.IsEmpty) held.Releasing = SliceSet.Empty;
        held.IsPublishedEmpty = held.Slices.IsEmpty;
        _oldestPublishedMs = null;
        var body = new V1.Holding
        {
            Verified = ByteString.CopyFrom(held.Slices.ToBitmap()),
            Releasing = ByteString.CopyFrom(held.Releasing.ToBitmap()),
            Trash = ByteString.CopyFrom(held.Trash.ToBitmap()),
            InPlace = held.InPlace,
            Away = ByteString.CopyFrom(held.Away.ToBitmap()),
            AwaySinceMs = held.Away.IsEmpty ? 0 : (ulong)held.AwaySinceMs,
            Commits = held.Commits,
        };
        var unchanged = held.NeedsNewLease ? null : publisher.FindUnchanged(RecordKind.Holding, model.ToArray(), body);
        var (record, ageMs) =
            unchanged ?? (publisher.Publish(RecordKind.Holding, model.ToArray(), body, timings.LeaseTtlMs), 0);
        (held.PublishedId, held.PublishedMs, held.NeedsNewLease) = (record.Id, now.MonotonicMs - ageMs, false);
        held.NextChangeMs = now.MonotonicMs + (unchanged is null ? timings.HoldingGapMs : 0);
    }

    private void SetSlices(Hash256 model, StoredSlicesOfModel held, SliceSet slices)
    {
        held.Slices = slices;
        HeldSlices = slices.IsEmpty ? HeldSlices.Remove(model) : HeldSlices.SetItem(model, slices);
    }

    private StoredSlicesOfModel GetOrAddHeld(Hash256 model)
    {
        _idleUntilMs = long.MinValue;
        return _held.GetOrAdd(model);
    }
}
