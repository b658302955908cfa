using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Limits this node's unfinished fetch claims. Other nodes leave a claimed slice alone, so a node claims only what it
/// can fetch soon. <para>The byte limit is what the node fetches in one planning interval, but at least min(4, free
/// space / 100 GiB + 1) full slices. A full slice is 1 GiB, or the network's slice size if larger. While the circuit
/// breaker for mass outages is open, the limit is one full slice. The first fetch is allowed whatever its size. The
/// count limit matters only for small slices, and is between 16 and <see cref="MaxClaims"/>.</para> <para>Repairs of a
/// last replica (urgency U0) have limits of their own, which the breaker does not reduce. With shared limits, when 30 %
/// of 2,000 simulated nodes failed, one such repair waited half an hour behind less urgent ones.</para>
/// <para>A slow fetch holds up only the slices that have no other source. Slow fetches therefore leave the main queue
/// for one queue per set of sources, and the limits apply to the queues that a slice has to wait for. It does not
/// matter why a fetch is slow.</para>
/// </summary>
internal sealed class ConcurrentFetchLimiter
{
    /// <summary>
    /// Maximum number of concurrent fetches, however fast the node is, since each may be a torrent with its own peers.
    /// Fetches of slices that have only one replica left have a separate limit of the same size.
    /// </summary>
    public const int MaxClaims = 32;

    private const long FreeBytesPerClaim = 100L << 30, NominalSlice = 1L << 30;
    private const int SmallClaimsPerClaim = 4;

    // If more sources than this are slow, this node's own line is probably the cause, and more fetches would not help.
    private const int MaxSlowQueues = 3;

    private readonly long _lastCopyBytesLimit;
    private readonly FetchQueue _main = new([]);
    private readonly List<FetchQueue> _slow = [];

    /// <summary>Running fetches that occupy the same slots.</summary>
    /// <param name="senders">The <see cref="FetchSource.Senders"/> of its fetches; empty for the main queue.</param>
    public sealed class FetchQueue(ImmutableArray<Hash256> senders)
    {
        private readonly SortedSet<Hash256> _models = [];
        private bool _receives;

        public ImmutableArray<Hash256> Senders => senders;

        public (int Claims, long Bytes) Open { get; private set; }

        public (int Claims, long Bytes) OpenForLastCopies { get; private set; }

        /// <summary>The best prospect among the fetches that have to wait for these; null if none.</summary>
        public FetchStall? BestRefused { get; set; }

        public void Add(long bytes, RepairUrgency urgency, FetchSource? source)
        {
            Open = (Open.Claims + 1, Open.Bytes + bytes);
            if (urgency == RepairUrgency.U0)
                OpenForLastCopies = (OpenForLastCopies.Claims + 1, OpenForLastCopies.Bytes + bytes);
            if (source is null) return;
            _models.Add(source.Model);
            _receives |= source.Pace < FetchPace.Silent;
        }

        /// <summary>
        /// Whether a slice has no source but these. If they send nothing for a single model, that model may be the
        /// cause, so another may try.
        /// </summary>
        public bool HoldsUp(FetchSource source) => source.Senders.All(senders.Contains)
            && (_receives || _models.Count > 1 || _models.Contains(source.Model));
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
    public int Open => _main.Open.Claims + _slow.Sum(queue => queue.Open.Claims);

    /// <summary>Counts a running fetch, and returns its queue. Without a source, the fetch is not slow.</summary>
    public FetchQueue Add(long bytes, RepairUrgency urgency, FetchSource? source = null)
    {
        var queue = FindSlowQueue(source) ?? _main;
        if (queue != _main && queue.Open.Claims == 0) _slow.Add(queue);
        queue.Add(bytes, urgency, source);
        return queue;
    }

    /// <summary>Counts one more fetch, or returns false if it would exceed the byte limit or the count limit.</summary>
    public bool TryOpen(long bytes, RepairUrgency urgency, FetchStall stall = default, FetchSource? source = null)
    {
        var (ahead, isLastCopy) = (ListQueuesAhead(source), urgency == RepairUrgency.U0);
        var (claims, openBytes) = (0, 0L);
        foreach (var queue in ahead)
        {
            var open = isLastCopy ? queue.OpenForLastCopies : queue.Open;
            (claims, openBytes) = (claims + open.Claims, openBytes + open.Bytes);
        }
        if (claims < ClaimsLimit
            && (claims == 0 || openBytes + bytes <= (isLastCopy ? _lastCopyBytesLimit : BytesLimit)))
        {
            Add(bytes, urgency, source);
            return true;
        }
        foreach (var queue in ahead)
            if (queue.BestRefused is not { } best || stall.CompareTo(best) < 0)
                queue.BestRefused = stall;
        return false;
    }

    /// <summary>Explains to users why <see cref="TryOpen"/> has refused a fetch.</summary>
    public string DescribeWait(FetchSource? source)
    {
        var ahead = ListQueuesAhead(source);
        var parts = Plural.Format(ahead.Sum(queue => queue.Open.Claims), "other part", "other parts");
        return $"this node must first fetch {parts}{(ahead.Contains(_main) ? "" : " from the same source")}";
    }

    private List<FetchQueue> ListQueuesAhead(FetchSource? source)
    {
        var ahead = source is null ? [] : _slow.FindAll(queue => queue.HoldsUp(source));
        if (FindSlowQueue(source) is null) ahead.Add(_main);
        return ahead;
    }

    /// <summary>Returns the existing or new queue of a slow fetch; null if it belongs in the main queue.</summary>
    private FetchQueue? FindSlowQueue(FetchSource? source) => source is not { Pace: >= FetchPace.Slow } ? null
        : _slow.Find(queue => queue.Senders.SequenceEqual(source.Senders))
            ?? (_slow.Count < MaxSlowQueues ? new FetchQueue(source.Senders) : null);
}
