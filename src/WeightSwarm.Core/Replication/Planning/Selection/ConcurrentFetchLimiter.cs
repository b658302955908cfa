using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Limits this node's unfinished fetch claims. Other nodes leave a claimed slice alone, so a node claims only what it
/// can fetch soon. <para>The byte limit is what the node fetches in one planning interval, but at least min(4, free
/// space / 100 GiB + 1) full slices. A full slice is 1 GiB, or the network's slice size if larger. While the circuit
/// breaker for mass outages is open, the limit is one full slice. The first fetch is allowed whatever its size. The
/// count limit matters only for small slices, and is between 16 and <see cref="MaxClaims"/>.</para> <para>Repairs of a
/// last replica (urgency U0) have limits of their own, which the breaker does not reduce. With shared limits, when 30 %
/// of 2,000 simulated nodes failed, one such repair waited half an hour behind less urgent ones.</para>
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

    private readonly long _lastCopyBytesLimit;
    private (int Claims, long Bytes) _open, _openForLastCopies;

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

    public int Open => _open.Claims;

    /// <summary>The best prospect among the fetches that <see cref="TryOpen"/> has refused; null if none.</summary>
    public FetchStall? BestRefused { get; private set; }

    public void Add(long bytes, RepairUrgency urgency)
    {
        _open = (_open.Claims + 1, _open.Bytes + bytes);
        if (urgency == RepairUrgency.U0)
            _openForLastCopies = (_openForLastCopies.Claims + 1, _openForLastCopies.Bytes + bytes);
    }

    /// <summary>Counts one more fetch, or returns false if it would exceed the byte limit or the count limit.</summary>
    public bool TryOpen(long bytes, RepairUrgency urgency, FetchStall stall = default)
    {
        var fits = Fits(bytes, urgency);
        if (fits) Add(bytes, urgency);
        else if (BestRefused is not { } best || stall.CompareTo(best) < 0) BestRefused = stall;
        return fits;
    }

    private bool Fits(long bytes, RepairUrgency urgency) => urgency == RepairUrgency.U0
        ? Fits(_openForLastCopies, bytes, _lastCopyBytesLimit) : Fits(_open, bytes, BytesLimit);

    private bool Fits((int Claims, long Bytes) open, long bytes, long bytesLimit) =>
        open.Claims < ClaimsLimit && (open.Claims == 0 || open.Bytes + bytes <= bytesLimit);
}
