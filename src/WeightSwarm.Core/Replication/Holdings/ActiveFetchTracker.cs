using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Tracks the slice fetches that the planner has started, publishes their fetch claims and measures their throughput.
/// </summary>
internal sealed class ActiveFetchTracker(CoreOutbox outbox, OwnRecordPublisher publisher)
{
    private const int ProgressStepPercent = 10;

    private readonly SortedDictionary<(Hash256 Model, int Slice), ActiveFetch> _fetching = [];
    private readonly SortedSet<(Hash256 Model, int Slice)> _staleClaims = [];
    private readonly FetchThroughputMeter _throughput = new();
    private readonly FetchPaceMeter _paces = new();
    private TokenBucket _claims;
    private long _plannedBytes;
    // Models of which a fetch has finished since the last planner pass.
    private readonly SortedSet<Hash256> _advanced = [];

    private sealed record ActiveFetch(
        ReplicationPlanStep Step, long ClaimedUnixMs, int Percent, int PublishedPercent, long PublishedMs)
    {
        public SliceProgressMap Parts { get; init; } = SliceProgressMap.Empty;

        public long DoneBytes => Step.Bytes * Percent / 100;
    }

    public ImmutableSortedDictionary<Hash256, SliceSet> Slices => _fetching.Keys
        .GroupBy(f => f.Model).ToImmutableSortedDictionary(g => g.Key, g => SliceSet.Create(g.Select(f => f.Slice)));

    public bool HasStaleClaims => _staleClaims.Count > 0;

    public void Start(ReplicationPlanStep step, TimingProfile timings, Instant now)
    {
        if (Contains(step.Model, step.Slice)) return;
        _paces.OnStarted(step.Model, now);
        var fetch = new ActiveFetch(step, now.UnixMs, 0, 0, now.MonotonicMs);
        _fetching[(step.Model, step.Slice)] = PublishClaim(fetch, cancelled: false, timings, now);
        outbox.Add(new CoreOutput.StartFetchRequest(step.Model, step.Slice));
    }

    public void Cancel(ReplicationPlanStep step, TimingProfile timings, Instant now)
    {
        if (!_fetching.Remove((step.Model, step.Slice), out var fetch)) return;
        PublishClaim(fetch, cancelled: true, timings, now);
        outbox.Add(new CoreOutput.StopFetchRequest(step.Model, step.Slice));
    }

    /// <summary>Forgets the fetch of a slice that is now stored. Its fetch claim is left to expire.</summary>
    public void Remove(Hash256 model, int slice) => _fetching.Remove((model, slice));

    public void OnProgress(CoreInput.SliceFetchProgressed progress, TimingProfile timings, Instant now)
    {
        if (!_fetching.TryGetValue((progress.Model, progress.Slice), out var fetch)) return;
        var updated = fetch with { Percent = Math.Max(progress.Percent, fetch.Percent), Parts = progress.Parts };
        _fetching[(progress.Model, progress.Slice)] = updated;
        _paces.OnProgress(progress.Model, updated.DoneBytes - fetch.DoneBytes, progress.ReceivedBytes, now);
        AdvanceMeter(timings, now);
        _throughput.Add(updated.DoneBytes - fetch.DoneBytes, isComplete: false);
    }

    /// <summary>
    /// Records that a slice is complete; call it before <see cref="Remove"/>. Returns true if the fetch was tracked
    /// here and the rate limit allows new fetches now.
    /// </summary>
    public bool OnVerified(Hash256 model, int slice, TimingProfile timings, Instant now)
    {
        if (!_fetching.TryGetValue((model, slice), out var fetch)) return false;
        AdvanceMeter(timings, now);
        _throughput.Add(fetch.Step.Bytes - fetch.DoneBytes, isComplete: true);
        _advanced.Add(model);
        _paces.OnProgress(model, fetch.Step.Bytes - fetch.DoneBytes, counter: null, now);
        return AllowsBatch(timings, now);
    }

    public void OnFailed(Hash256 model, int slice, TimingProfile timings, Instant now)
    {
        AdvanceMeter(timings, now);
        if (!_fetching.Remove((model, slice), out var fetch)) return;
        PublishClaim(fetch, cancelled: true, timings, now);
        _paces.OnFailed(model);
    }

    /// <summary>Returns <see cref="LocalPlannerInput.Paces"/>. Call once per pass, before new fetches.</summary>
    public ImmutableSortedDictionary<Hash256, FetchPace> MeasurePaces(SwarmView view, Instant now) =>
        _paces.Measure([.. _fetching.Keys.Select(key => key.Model)], view, now);

    /// <summary>Returns the models whose last running fetch has finished since the previous call.</summary>
    public List<Hash256> TakeFinishedModels()
    {
        List<Hash256> finished = [.. _advanced.Except(_fetching.Keys.Select(key => key.Model))];
        _advanced.Clear();
        return finished;
    }

    /// <summary>
    /// Returns the measured throughput. Returns zero near the rate limit on fetch claims, so that the planner starts
    /// fewer fetches.
    /// </summary>
    public FetchThroughput MeasureThroughput(TimingProfile timings, Instant now)
    {
        AdvanceMeter(timings, now);
        var throughput = _throughput.Get(timings);
        _plannedBytes = throughput.Bytes;
        return AllowsBatch(timings, now) ? throughput : default;
    }

    /// <summary>
    /// Whether the line has proved fast enough for several full slices, and twice as fast as the last planner pass
    /// assumed. Without another pass, it would be idle while the running fetches are flushed.
    /// </summary>
    public bool HasOutgrownPlan(TimingProfile timings) =>
        _throughput.Get(timings).Bytes >= 2 * Math.Max(_plannedBytes, ReplicationPolicy.Default.SliceBytes);

    /// <summary>
    /// Returns the total size of the running fetches that have no disk space reserved yet. The planner must subtract
    /// it, or it would allocate the same space twice and other nodes would wait for fetches that cannot complete.
    /// </summary>
    public long GetUnreservedBytes(CoreInput.CapacityChanged space) => space.Reserved is not { } reserved ? 0
        : _fetching.Where(f => !reserved.GetValueOrDefault(f.Key.Model, SliceSet.Empty).Contains(f.Key.Slice))
            .Sum(f => f.Value.Step.Bytes);

    /// <summary>Records a claim whose fetch is no longer running, for <see cref="WithdrawStaleClaims"/>.</summary>
    public void AddStaleClaim(Hash256 model, int slice) => _staleClaims.Add((model, slice));

    public void WithdrawStaleClaims(TimingProfile timings)
    {
        foreach (var (model, slice) in _staleClaims)
            if (!Contains(model, slice))
                publisher.Publish(
                    RecordKind.Claim, RecordBodyCodec.CreateSliceSubject(model, slice),
                    new V1.Claim { Cancelled = true }, Math.Min(timings.BelowTarget.ClaimTtlMs, timings.LeaseTtlMs));
        _staleClaims.Clear();
    }

    /// <summary>Returns when <see cref="PublishProgress"/> is next due (monotonic), or long.MaxValue.</summary>
    public long GetProgressDueMs(TimingProfile timings)
    {
        var due = long.MaxValue;
        foreach (var fetch in _fetching.Values)
            if (fetch.Percent > fetch.PublishedPercent)
                due = Math.Min(due, fetch.PublishedMs + (fetch.Percent - fetch.PublishedPercent >= ProgressStepPercent
                    ? timings.HoldingGapMs : timings.LastCopy.ClaimTtlMs / 2));
        return due;
    }

    /// <summary>
    /// Publishes the progress of each fetch that has advanced by 10 %. A slower fetch publishes any progress after half
    /// of the shortest claim lifetime, so that its claim does not expire.
    /// </summary>
    public void PublishProgress(TimingProfile timings, Instant now)
    {
        foreach (var (key, fetch) in _fetching.ToList())
        {
            var (grown, ageMs) = (fetch.Percent - fetch.PublishedPercent, now.MonotonicMs - fetch.PublishedMs);
            var isStepDue = grown >= ProgressStepPercent && ageMs >= timings.HoldingGapMs;
            var isRenewalDue = grown > 0 && ageMs >= timings.LastCopy.ClaimTtlMs / 2;
            if (isStepDue || isRenewalDue)
                _fetching[key] = PublishClaim(fetch, cancelled: false, timings, now);
        }
    }

    private bool Contains(Hash256 model, int slice) => _fetching.ContainsKey((model, slice));

    private void AdvanceMeter(TimingProfile timings, Instant now) =>
        _throughput.Advance(_fetching.Count > 0, timings, now);

    /// <summary>Whether a full batch of new fetches could be announced within the rate limit.</summary>
    private bool AllowsBatch(TimingProfile timings, Instant now) =>
        _claims.Has(GetClaimRate(timings), ConcurrentFetchLimiter.MaxClaims, now.MonotonicMs);

    /// <summary>
    /// Returns the rate at which this node may publish claims. Peers drop excess records and penalise their author,
    /// which could happen to a fast node that fetches thousands of small models.
    /// </summary>
    private static TokenBucketRate GetClaimRate(TimingProfile timings)
    {
        var peers = GossipRateLimits.GetHighVolumeRate(timings);
        // The other half is for progress reports, and for claims that peers remember from before a restart.
        return peers with { Burst = peers.Burst / 2 };
    }

    private ActiveFetch PublishClaim(ActiveFetch fetch, bool cancelled, TimingProfile timings, Instant now)
    {
        var body = new V1.Claim
        {
            Score = fetch.Step.Score,
            ProgressPercent = (uint)fetch.Percent,
            Cancelled = cancelled,
            ClaimedMs = (ulong)fetch.ClaimedUnixMs,
            Parts = Google.Protobuf.ByteString.CopyFrom((cancelled ? SliceProgressMap.Empty : fetch.Parts).ToArray()),
        };
        var ttl = Math.Max(timings.GetFetchDelays(fetch.Step.Urgency).ClaimTtlMs, 1000);
        publisher.Publish(
            RecordKind.Claim, RecordBodyCodec.CreateSliceSubject(fetch.Step.Model, fetch.Step.Slice), body,
            Math.Min(ttl, timings.LeaseTtlMs));
        _claims.TryTake(GetClaimRate(timings), 1, now.MonotonicMs);
        return fetch with { PublishedPercent = fetch.Percent, PublishedMs = now.MonotonicMs };
    }
}
