using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>The size of the HTTP endpoint's slice cache, broken down by whether the data can be evicted.</summary>
/// <param name="SpareBytes">Bytes that can be evicted now, if another node proves that it stores them.</param>
/// <param name="BusyBytes">Bytes that other HTTP requests are reading or waiting for.</param>
/// <param name="KeptBytes">Bytes of slices that lack replicas, or whose replicas could not be proved.</param>
public readonly record struct CacheSpaceBreakdown(long SpareBytes, long BusyBytes, long KeptBytes);

/// <summary>
/// Decides when slices leave the <see cref="ReadThroughCache"/>. An under-replicated slice is kept as a replica. The
/// others are evicted in batches (rounds) when a fetch needs disk space or the owner reclaims some. A slice is evicted
/// only after another node has proved that it stores it. See docs/internals/deletion.md.
/// </summary>
internal sealed class CacheEvictionManager(
    CoreOutbox outbox, ReplicationState replication, ReadOnlyMemory<byte> secret)
{
    // A reader is waiting, so a round must be short. Peers also rate-limit challenges.
    private const int SlicesPerRound = 8, HoldersPerSlice = 3;
    private const long MaxProofWaitMs = 15_000, RetryMs = 10_000;

    // Fetches that failed for lack of space, with their sizes.
    private readonly SortedDictionary<(Hash256 Model, int Slice), long> _waiting = [];
    // The unanswered challenges of the current round.
    private readonly SortedDictionary<(Hash256 Model, int Slice), List<Nonce>> _challenges = [];
    // The monotonic time at which no holder of a slice gave a proof.
    private readonly SortedDictionary<(Hash256 Model, int Slice), long> _unprovenMs = [];
    private ImmutableArray<FreeUpSpaceRequest> _demands = [];
    private long _rounds;

    private ReadThroughCache Cache => replication.Cache;

    private bool IsRoundRunning => _challenges.Count > 0 || Cache.Erasing.Count > 0;

    /// <summary>
    /// Turns under-replicated cached slices into replicas, if this node's view is reliable
    /// (<paramref name="knowsNetwork"/>). Then tells the planner how much cache space can be freed. Call it before
    /// every planner pass.
    /// </summary>
    public void Review(SwarmView view, bool knowsNetwork, Instant now)
    {
        _unprovenMs.RemoveWhere((key, _) => !Cache.IsMarked(key.Model, key.Slice));
        var cached = Cache.Stored.IsEmpty ? [] : new CacheEvictionEvaluator(view, replication, now).List();
        bool MayRepair(RepairUrgency need) => !replication.CircuitBreakerOpen || need <= RepairUrgency.FewCopies;
        var needed = cached.Where(slice => knowsNetwork && slice.Need != RepairUrgency.None && MayRepair(slice.Need));
        foreach (var model in needed.GroupBy(slice => slice.Model, slice => slice.Slice))
            replication.Promote(model.Key, model);
        // A claim that has to be cancelled delays other nodes, so the planner retries much later than a reader.
        replication.SpareCacheBytes = !_demands.IsEmpty ? 0 : cached
            .Where(slice => IsProvable(slice, view.Policy.Timings.IntentTtlMs, now) && !IsBeingRead(slice))
            .Sum(slice => slice.Bytes);
    }

    /// <summary>Returns the cache's space usage, excluding the slices that <paramref name="read"/> needs.</summary>
    public CacheSpaceBreakdown GetSpaceBreakdown(SwarmView view, SliceReadRequest read, Instant now)
    {
        var (spare, busy, kept) = (Cache.Erasing.Values.Sum(), 0L, 0L);
        foreach (var slice in new CacheEvictionEvaluator(view, replication, now).List())
            if (read.Covers(slice.Model, slice.Slice)) continue;
            else if (!IsProvable(slice, RetryMs, now)) kept += slice.Bytes;
            else if (IsBeingRead(slice)) busy += slice.Bytes;
            else spare += slice.Bytes;
        busy += ListFetching().Where(key => !read.Covers(key.Model, key.Slice))
            .Sum(key => GetBytes(view, key.Model, key.Slice));
        return new CacheSpaceBreakdown(spare, busy, kept);
    }

    /// <summary>
    /// Handles a failed fetch of a model slice. If it ran out of space that cache eviction may free, queues it for a
    /// retry. Otherwise reports the failure.
    /// </summary>
    public void OnFetchFailed(Hash256 model, int slice, SwarmView? view, TimingProfile timings, Instant now)
    {
        var (space, bytes) = (replication.Space, GetBytes(view, model, slice));
        if (view is null || Cache.IsEmpty || bytes <= space.AvailableBytes || space.AvailableByModel.ContainsKey(model))
        {
            replication.OnFetchFailed(model, slice, timings, now);
            return;
        }
        _waiting[(model, slice)] = bytes;
        StartRound(view, now);
    }

    /// <summary>Sets the owner's requests to free space. The cache is emptied before any replica is deleted.</summary>
    public void SetDemands(ImmutableArray<FreeUpSpaceRequest> demands, SwarmView? view, Instant now)
    {
        _demands = demands;
        if (view is not null) StartRound(view, now);
    }

    /// <summary>
    /// Starts evicting cached slices to make space for a download. Does nothing if an eviction is already running, or
    /// if too little can be evicted.
    /// </summary>
    public void OnEvictionRequested(CoreInput.EvictionRequested request, SwarmView? view, Instant now)
    {
        if (view is null || IsRoundRunning) return;
        var spare = ListSpare(view, now).FindAll(slice => !IsBeingRead(slice)
            && request.From.GetValueOrDefault(slice.Model, SliceSet.Empty).Contains(slice.Slice));
        if (spare.Sum(slice => slice.Bytes) < request.Bytes) return;
        foreach (var slice in TakeBytes(spare, request.Bytes).Take(SlicesPerRound))
            Challenge(slice, view.Policy.Timings);
    }

    /// <summary>
    /// Evicts a cached slice once a peer has proved that it stores a copy. Ignores the results of challenges that this
    /// class did not send.
    /// </summary>
    public void OnProofReceived(CoreInput.PossessionChallengeEnded proof, SwarmView? view, Instant now)
    {
        var key = (proof.Model, proof.Slice);
        if (view is null || !_challenges.TryGetValue(key, out var open) || !open.Remove(proof.Nonce)) return;
        // A holder with a ticket is about to release its replica.
        if (proof is { Outcome: StorageChallengeOutcome.Proven, TicketMs: 0 })
        {
            open.Clear();
            // The slice may have been pinned, needed or opened by a reader since the challenge was sent.
            var evaluator = new CacheEvictionEvaluator(view, replication, now);
            if (evaluator.Find(proof.Model, proof.Slice) is { IsSpare: true } slice
                && !IsBeingRead(slice)) Evict(slice);
        }
        else if (open.Count == 0) _unprovenMs[key] = now.MonotonicMs;
        if (open.Count == 0) _challenges.Remove(key);
        StartRound(view, now);
    }

    public void OnEvictionEnded(Hash256 model, int slice, SwarmView? view, Instant now)
    {
        if (Cache.Erasing.Remove((model, slice)) && view is not null) StartRound(view, now);
    }

    private void Evict(CachedSlice slice)
    {
        Cache.Unmark(slice.Model, [slice.Slice]);
        Cache.Erasing[slice.Key] = slice.Bytes;
        replication.SpareCacheBytes = Math.Max(0, replication.SpareCacheBytes - slice.Bytes);
        outbox.Add(new CoreOutput.EvictSliceRequest(slice.Model, slice.Slice));
    }

    private void StartRound(SwarmView view, Instant now)
    {
        if (IsRoundRunning) return;
        var canServeDemand = !_demands.IsEmpty && !Cache.Stored.IsEmpty;
        if (_waiting.Count == 0 && !canServeDemand) return;
        var spare = ListSpare(view, now);
        List<CachedSlice> chosen = [];
        foreach (var demand in _demands) chosen.AddRange(ChooseForDemand(demand, spare, now));
        chosen.AddRange(ChooseForFetches(spare.FindAll(slice => !IsBeingRead(slice)), view.Policy.Timings, now));
        foreach (var slice in chosen.DistinctBy(slice => slice.Key).Take(SlicesPerRound))
            Challenge(slice, view.Policy.Timings);
    }

    // Slices that once went unproven come last, so that they cannot keep the others from being tried.
    private List<CachedSlice> ListSpare(SwarmView view, Instant now) =>
    [
        .. new CacheEvictionEvaluator(view, replication, now).List().Where(slice => IsProvable(slice, RetryMs, now))
            .OrderBy(slice => _unprovenMs.ContainsKey(slice.Key)),
    ];

    private List<CachedSlice> ChooseForDemand(FreeUpSpaceRequest demand, List<CachedSlice> spare, Instant now)
    {
        // A passed deadline waits neither for readers nor for proofs.
        var here = now.UnixMs >= demand.DeadlineUnixMs ? [] : spare.FindAll(
            slice => demand.From.GetValueOrDefault(slice.Model, SliceSet.Empty).Contains(slice.Slice));
        // What cannot be evicted must be handed over, and other nodes can copy only what is advertised.
        if (here.Sum(slice => slice.Bytes) < demand.Bytes)
            foreach (var (model, slices) in demand.From.Where(from => Cache.Stored.ContainsKey(from.Key)))
                replication.Promote(
                    model, slices.Slices.Except(here.Where(s => s.Model == model).Select(s => s.Slice)));
        return TakeBytes(here.Where(slice => !IsBeingRead(slice)), demand.Bytes);
    }

    /// <summary>
    /// Restarts the fetches that were waiting for disk space and now have enough. Returns the cached slices to evict to
    /// make space for the rest.
    /// </summary>
    private List<CachedSlice> ChooseForFetches(List<CachedSlice> spare, TimingProfile timings, Instant now)
    {
        var (free, spareBytes) = (replication.Space.AvailableBytes, spare.Sum(slice => slice.Bytes));
        var (wanted, isShort) = (0L, false);
        foreach (var ((model, slice), bytes) in _waiting.ToList())
        {
            var isWanted = replication.IsFetching(model, slice) || Cache.IsBeingRead(model, slice);
            if (isWanted && bytes > free - wanted && wanted + bytes <= free + spareBytes)
            {
                wanted += bytes;
                continue;
            }
            _waiting.Remove((model, slice));
            if (isWanted && bytes <= free - wanted)
            {
                free -= bytes;
                outbox.Add(new CoreOutput.StartFetchRequest(model, slice));
            }
            else
            {
                replication.OnFetchFailed(model, slice, timings, now);
                isShort |= isWanted;
            }
        }
        // Fetches whose readers have left give up their space for the next attempt.
        foreach (var (model, slice) in ListFetching().Where(key => isShort && !Cache.IsBeingRead(key.Model, key.Slice)))
            outbox.Add(new CoreOutput.StopFetchRequest(model, slice));
        return TakeBytes(spare, wanted - free);
    }

    private void Challenge(CachedSlice slice, TimingProfile timings)
    {
        var (nonces, round) = (_challenges[slice.Key] = [], ++_rounds);
        for (var i = 0; i < Math.Min(HoldersPerSlice, slice.Holders.Length); i++)
        {
            var holder = slice.Holders[(int)((round + i) % slice.Holders.Length)];
            // Releases derive their nonces from positive numbers.
            nonces.Add(Nonce.Derive(secret.Span, -round, slice.Model, slice.Slice, holder));
            outbox.Add(new CoreOutput.PossessionChallengeRequest(
                holder, slice.Model, slice.Slice, nonces[^1], Math.Min(timings.ProofValidityMs, MaxProofWaitMs)));
        }
    }

    /// <summary>Lists the slices that are being fetched into the cache and have disk space reserved.</summary>
    private IEnumerable<(Hash256 Model, int Slice)> ListFetching() =>
        from reserved in replication.Space.Reserved ?? ImmutableSortedDictionary<Hash256, SliceSet>.Empty
        from slice in reserved.Value.Slices
        where Cache.IsMarked(reserved.Key, slice) && !Cache.GetStored(reserved.Key).Contains(slice)
        select (reserved.Key, slice);

    private bool IsBeingRead(CachedSlice slice) => Cache.IsBeingRead(slice.Model, slice.Slice);

    private bool IsProvable(CachedSlice slice, long retryMs, Instant now) =>
        slice.IsSpare && !(_unprovenMs.TryGetValue(slice.Key, out var atMs) && now.MonotonicMs - atMs < retryMs);

    private static long GetBytes(SwarmView? view, Hash256 model, int slice) =>
        view?.Find(model)?.Entry is { } entry && slice < entry.Slices ? entry.GetSliceBytes(slice) : 0;

    private static List<CachedSlice> TakeBytes(IEnumerable<CachedSlice> slices, long bytes) =>
        [.. slices.TakeWhile(slice => (bytes -= slice.Bytes) + slice.Bytes > 0)];
}
