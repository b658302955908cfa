using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Keeps one queue of running fetches per source, which is a holder or an origin's server. A fetch is in the queue of
/// every source that has its slice. A slice starts if any of its sources has room, counting only the fetches that it
/// has to wait for (<see cref="WaitsFor"/>). No source's speed is measured. Valid for one planner pass.
/// <para>Other nodes leave a claimed slice alone, so a node claims only what it can fetch soon. The byte limit is what
/// the node fetches in one planning interval, but at least min(4, free space / 100 GiB + 1) full slices. A full slice
/// is 1 GiB, or the network's slice size if larger. While the circuit breaker for mass outages is open, the limit is
/// one full slice, except for last replicas. The count limit matters only for small slices, and is between 16 and
/// <see cref="MaxClaims"/>. The sets of sources in use share the limits equally, and the first fetch in a queue is
/// allowed whatever its size.</para>
/// </summary>
internal sealed class ConcurrentFetchLimiter
{
    /// <summary>Maximum number of fetches of one urgency in a queue, however fast the node is.</summary>
    public const int MaxClaims = 32;

    // Each fetch may be a torrent with its own peers. The last slots are kept for the first fetch in a queue.
    private const int MaxFetches = 64, SlotsForIdleSources = 16;

    // If this many sets of sources are sending, this node's own line is probably full.
    private const int MaxSourceSets = 16;

    private const long FreeBytesPerClaim = 100L << 30, NominalSlice = 1L << 30;
    private const int SmallClaimsPerClaim = 4, SimilarSizeFactor = 16;

    private readonly long _lastCopyBytesLimit;
    private readonly List<Fetch> _fetches = [];
    private readonly SortedDictionary<Hash256, List<Fetch>> _queues = [];
    private readonly List<ImmutableArray<Hash256>> _sourceSets = [];
    // Consecutive slices of a model get the same answer.
    private (long Bytes, RepairUrgency Urgency, FetchSource Source)? _lastRefused;

    /// <summary>A running fetch. Fetches with the same senders have the same <c>SourceSet</c>.</summary>
    public sealed record Fetch(long Bytes, RepairUrgency Urgency, FetchSource Source, int SourceSet)
    {
        public bool IsSilent => Source.Stall != default;

        /// <summary>Whether a slice that is more likely to receive data waits for this fetch.</summary>
        public bool BlocksBetterFetch { get; set; }
    }

    public ConcurrentFetchLimiter(ReplicationPolicy policy, LocalPlannerInput own)
    {
        var byFreeSpace = Math.Max(0, own.FreeBytes) / FreeBytesPerClaim + 1;
        var slots = (int)Math.Clamp(Math.Min(own.ClaimLimit, byFreeSpace), 0, 1 << 10);
        _lastCopyBytesLimit = Math.Max(slots * Math.Max(NominalSlice, policy.SliceBytes), own.Throughput.Bytes);
        BytesLimit = own.CircuitBreakerOpen ? Math.Max(NominalSlice, policy.SliceBytes) : _lastCopyBytesLimit;
        ClaimsLimit = slots == 0 ? 0 : Math.Max(
            Math.Min(1 << 10, own.ClaimLimit) * SmallClaimsPerClaim, Math.Min(own.Throughput.Slices, MaxClaims));
    }

    /// <summary>Maximum total size of unfinished announced fetches. A single model slice may exceed it.</summary>
    public long BytesLimit { get; }

    /// <summary>Maximum number of fetches that this node may have announced and not finished.</summary>
    public int ClaimsLimit { get; }

    /// <summary>Number of fetches in all queues.</summary>
    public int Open => _fetches.Count;

    /// <summary>The reason, for users, for the last refusal by <see cref="TryOpen"/>.</summary>
    public string WaitReason { get; private set; } = "";

    /// <summary>Adds a running fetch to the queues of its sources.</summary>
    public Fetch Add(long bytes, RepairUrgency urgency, FetchSource? source = null)
    {
        source ??= FetchSource.Unknown;
        if (FindSourceSet(source) < 0) _sourceSets.Add(source.Senders);
        var fetch = new Fetch(bytes, urgency, source, FindSourceSet(source));
        _fetches.Add(fetch);
        foreach (var sender in source.Senders) _queues.GetOrAdd(sender).Add(fetch);
        _lastRefused = null;
        return fetch;
    }

    /// <summary>Adds a new fetch, or returns false if none of its sources has room.</summary>
    public bool TryOpen(long bytes, RepairUrgency urgency, FetchSource? source = null)
    {
        source ??= FetchSource.Unknown;
        if (_lastRefused == (bytes, urgency, source)) return false;
        if (FindBlockers(new Fetch(bytes, urgency, source, FindSourceSet(source))) is not { } blockers)
        {
            Add(bytes, urgency, source);
            return true;
        }
        foreach (var fetch in blockers) fetch.BlocksBetterFetch |= source.Stall.CompareTo(fetch.Source.Stall) < 0;
        _lastRefused = (bytes, urgency, source);
        var parts = Plural.Format(blockers.Count, "other part", "other parts");
        WaitReason = $"this node must first fetch {parts}{(blockers == _fetches ? "" : " from the same source")}";
        return false;
    }

    /// <summary>
    /// Whether a slice waits for a running fetch: one that is more urgent, or as urgent and of a model of similar size.
    /// It never waits for a younger model, so that a flood of new models cannot starve repairs.
    /// </summary>
    private static bool WaitsFor(Fetch next, Fetch running)
    {
        if (running.Source.Age > next.Source.Age) return false;
        // The slices of a pinned model start as BelowTarget, and may have no urgency while they run.
        var urgency = running.Urgency < RepairUrgency.BelowTarget ? running.Urgency : RepairUrgency.BelowTarget;
        if (urgency != next.Urgency) return urgency < next.Urgency;
        var (one, other) = (next.Source.ModelBytes, running.Source.ModelBytes);
        return Math.Max(one, other) / SimilarSizeFactor <= Math.Min(one, other);
    }

    /// <summary>Returns the shortest queue that a slice waits for, or all fetches; null if it may start.</summary>
    private List<Fetch>? FindBlockers(Fetch next)
    {
        if (ClaimsLimit == 0 || Open >= MaxFetches) return _fetches;
        var shares = 1 + CountOtherSourceSets(next);
        if (shares > MaxSourceSets) return _fetches;
        List<Fetch>? shortest = null;
        foreach (var sender in next.Source.Senders)
        {
            var ahead = ListAhead(next, sender);
            if (ahead.Count == 0 || HasRoom(next, ahead, shares)) return null;
            if (shortest is null || ahead.Count < shortest.Count) shortest = ahead;
        }
        return shortest;
    }

    private List<Fetch> ListAhead(Fetch next, Hash256 sender)
    {
        if (!_queues.TryGetValue(sender, out var queue)) return [];
        // If a source sends nothing for a single model, that model may be the cause, so another may try.
        var model = queue[0].Source.Model;
        if (model != next.Source.Model && queue.TrueForAll(fetch => fetch.IsSilent && fetch.Source.Model == model))
            return [];
        return queue.FindAll(fetch => WaitsFor(next, fetch));
    }

    private bool HasRoom(Fetch next, List<Fetch> ahead, int shares)
    {
        var bytesLimit = next.Urgency == RepairUrgency.LastCopy ? _lastCopyBytesLimit : BytesLimit;
        return Open < MaxFetches - SlotsForIdleSources && ahead.Count < Math.Min(ClaimsLimit, MaxClaims / shares)
            && ahead.Sum(fetch => fetch.Bytes) + next.Bytes <= bytesLimit / shares;
    }

    // There are fewer than 64 fetches here, so one bit per set is enough.
    private int CountOtherSourceSets(Fetch next)
    {
        var sets = 0UL;
        foreach (var fetch in _fetches)
            if (fetch.SourceSet != next.SourceSet && !fetch.IsSilent && WaitsFor(next, fetch))
                sets |= 1UL << fetch.SourceSet;
        return (int)ulong.PopCount(sets);
    }

    private int FindSourceSet(FetchSource source) =>
        _sourceSets.FindIndex(senders => senders.AsSpan().SequenceEqual(source.Senders.AsSpan()));
}
