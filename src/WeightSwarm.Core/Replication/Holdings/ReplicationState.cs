using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Runs the planner, and moves this node's slices from <i>fetching</i> (<see cref="ActiveFetchTracker"/>) to
/// <i>held</i> (<see cref="Holdings"/>). <see cref="HoldingState"/> says when peers learn of each change. Never blocks:
/// the daemon does the I/O and reports the results.
/// </summary>
internal sealed class ReplicationState(CoreOutbox outbox, OwnRecordPublisher publisher)
{
    private readonly ActiveFetchTracker _fetches = new(outbox, publisher);
    private readonly ReplicationPlanner _planner = new();
    private SwarmView? _plannedView;

    public ReplicationPlan Plan { get; private set; } = ReplicationPlan.Empty;

    /// <summary>Time (monotonic) of the next regular planner pass.</summary>
    public long PlanDueMs { get; private set; } = long.MinValue;

    /// <summary>Whether this node has become able to take on more fetches since the last planner pass.</summary>
    public bool HasNewCapacity { get; private set; }

    /// <summary>Whether many nodes went offline together, which suspends deletions and audit verdicts.</summary>
    public bool IsMassOutage { get; set; }

    /// <summary>Whether a mass outage also holds back the repairs that are not urgent.</summary>
    public bool CircuitBreakerOpen { get; set; }

    /// <summary>Whether another node is running with this node's key.</summary>
    public bool IsCloned { get; set; }

    /// <inheritdoc cref="LocalPlannerInput.Health"/>
    public int Health { get; set; }

    public bool Draining { get; set; }

    public ModelDeclineRuleSet Declines { get; set; } = ModelDeclineRuleSet.None;

    /// <summary>The pinned models: those that the owner wants this node to store in full.</summary>
    public ImmutableSortedSet<Hash256> Pinned { get; private set; } = [];

    /// <summary>How many times the free space has grown.</summary>
    public long SpaceGains { get; private set; }

    public CoreInput.CapacityChanged Space { get; private set; } = new(0, 0, 0);

    /// <summary>
    /// Bytes available for another slice: the free space of the emptiest volume, minus what running fetches have yet to
    /// reserve.
    /// </summary>
    public long FreeBytes => Math.Max(0, Space.AvailableBytes - _fetches.GetUnreservedBytes(Space));

    /// <summary>The free bytes of all volumes that this node offers to the network, less its running fetches.</summary>
    public long OfferedBytes => Math.Max(0, Space.FreeBytes - _fetches.GetUnreservedBytes(Space));

    /// <summary>Models that can currently be downloaded from their origin URL.</summary>
    public ImmutableSortedSet<Hash256> Origins { get; private set; } = [];

    /// <summary>The slices that this node advertises, and their records.</summary>
    public HoldingTracker Holdings { get; } = new(publisher);

    /// <inheritdoc cref="HoldingTracker.Slices"/>
    public ImmutableSortedDictionary<Hash256, SliceSet> HeldSlices => Holdings.Slices;

    public ImmutableSortedDictionary<Hash256, SliceSet> FetchingSlices => _fetches.Slices;

    public void OnFreeSpaceChanged(CoreInput.CapacityChanged space)
    {
        var hasResumed = Space.IsPaused && !space.IsPaused;
        HasNewCapacity |= space.DonatedBytes > Space.DonatedBytes || hasResumed;
        if (space.FreeBytes > Space.FreeBytes) SpaceGains++;
        Space = space;
    }

    public void SetPinned(ImmutableSortedSet<Hash256> models)
    {
        HasNewCapacity |= !models.IsSubsetOf(Pinned);
        Pinned = models;
        Holdings.SetPinned(models);
    }

    /// <summary>Sets the <see cref="Origins"/>. One may be the only source of a model that was just added.</summary>
    public void SetOrigins(ImmutableSortedSet<Hash256> models)
    {
        HasNewCapacity |= Plan.Steps.Any(step => step.Action == ReplicationPlanAction.Blocked
            && models.Contains(step.Model) && !Origins.Contains(step.Model));
        Origins = models;
    }

    /// <summary>Records verified slices, which are the owner's own files if <paramref name="inPlace"/>.</summary>
    public void AddHeldSlices(Hash256 model, SliceSet slices, bool inPlace)
    {
        Holdings.AddSlices(model, slices, inPlace);
        // End the fetch whatever the source: the owner may have added a slice that was being fetched.
        foreach (var slice in slices.Slices) _fetches.Remove(model, slice);
    }

    public void OnSliceVerified(Hash256 model, int slice, TimingProfile timings, Instant now)
    {
        var allowsPass = _fetches.OnVerified(model, slice, timings, now);
        HasNewCapacity |= allowsPass;
        AddHeldSlices(model, SliceSet.Create([slice]), inPlace: false);
        // The next tick would publish a complete copy too. Only small models arrive fast enough to be worth batching.
        var wasPlanned = allowsPass || Plan.Prefetches.ContainsKey(model);
        if (wasPlanned && IsCompleteWithSeveralSlices(model)) Holdings.Publish(model, timings, now);
    }

    public void OnProgress(CoreInput.SliceFetchProgressed progress, TimingProfile timings, Instant now)
    {
        Holdings.ResetSchedule();
        _fetches.OnProgress(progress, timings, now);
        HasNewCapacity |= _fetches.HasOutgrownPlan(timings);
    }

    /// <summary>Ends a failed fetch. The retry waits for a regular planner pass, to avoid a tight loop.</summary>
    public void OnFetchFailed(Hash256 model, int slice, TimingProfile timings, Instant now) =>
        _fetches.OnFailed(model, slice, timings, now);

    /// <summary>Schedules the withdrawal of a fetch claim whose fetch is no longer running.</summary>
    public void WithdrawStaleClaim(Hash256 model, int slice) => _fetches.AddStaleClaim(model, slice);

    /// <summary>
    /// Returns the monotonic time at which <see cref="Update"/> next has a record to publish. During startup, ignores
    /// models that are still being loaded from disk.
    /// </summary>
    public long GetNextDueMs(TimingProfile timings, bool isRecovering, Instant now)
    {
        if (_fetches.HasStaleClaims) return now.MonotonicMs;
        if (now.MonotonicMs < Holdings.IdleUntilMs) return Holdings.IdleUntilMs;
        return Holdings.ScheduleNextRecord(_fetches.GetProgressDueMs(timings), isRecovering, now);
    }

    /// <summary>Runs a planner pass, then starts and cancels fetches according to the plan.</summary>
    public void RunPlanner(SwarmView view, bool quiet, Instant now)
    {
        var timings = view.Policy.Timings;
        var prefetched = Plan.Prefetches.Keys;
        Plan = _planner.Plan(view, CreatePlannerInput(view, quiet, now), now);
        _plannedView = view;
        PlanDueMs = ReplicationPlanExpiry.GetNextPassMs(view, Plan, now);
        HasNewCapacity = false;
        foreach (var step in Plan.Steps)
        {
            if (step.Action == ReplicationPlanAction.Take) _fetches.Start(step, timings, now);
            else if (step.Action == ReplicationPlanAction.Cancel) _fetches.Cancel(step, timings, now);
        }
        // After the fetches, so that a prefetched slice that is now claimed continues without a break.
        foreach (var model in prefetched.Union(Plan.Prefetches.Keys))
            outbox.Add(new CoreOutput.PrefetchRequest(model, Plan.Prefetches.GetValueOrDefault(model, SliceSet.Empty)));
        // The gap between holdings batches slices. After a model's last fetch there is nothing left to wait for.
        foreach (var model in _fetches.TakeFinishedModels()) Holdings.PublishIfDirty(model, timings, now);
    }

    /// <summary>
    /// Publishes the holding records and fetch claims that are due. A record of the previous run is left as it is until
    /// its model is loaded or startup has finished.
    /// </summary>
    public void Update(TimingProfile timings, bool isRecovering, Instant now)
    {
        _fetches.WithdrawStaleClaims(timings);
        if (now.MonotonicMs < Holdings.IdleUntilMs) return;
        Holdings.PublishDue(timings, isRecovering, now);
        _fetches.PublishProgress(timings, now);
    }

    private bool IsCompleteWithSeveralSlices(Hash256 model)
    {
        var slices = _plannedView?.Find(model)?.Entry.Slices ?? 0;
        return slices > 1 && Holdings.GetSlices(model).Count == slices;
    }

    private LocalPlannerInput CreatePlannerInput(SwarmView view, bool quiet, Instant now)
    {
        var unreserved = _fetches.GetUnreservedBytes(Space);
        return new LocalPlannerInput
        {
            FreeBytes = FreeBytes,
            OtherVolumesBytes = Math.Max(0, Space.FreeBytes - Space.AvailableBytes),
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
            Origins = Origins,
            Throughput = _fetches.MeasureThroughput(view.Policy.Timings, now),
        };
    }
}
