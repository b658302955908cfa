namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Rate-limits timed audits (those with a response deadline), which each hash up to 64 MiB. Per peer: a burst of eight,
/// then one every 90 minutes (1 GiB a day). In total: a burst of 96, then one every five minutes (19 GB a day).
/// Thread-safe.
/// </summary>
internal sealed class TimedAuditRateLimiter(TimeProvider time)
{
    public const int Burst = 8;

    /// <summary>
    /// The burst for all peers together: eight hours' worth, as audits arrive in three daily batches.
    /// </summary>
    public const int TotalBurst = 96;

    private const int MaxPeers = 4096;
    private static readonly TimeSpan _refill = TimeSpan.FromMinutes(90), _totalRefill = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, (long SinceStamp, int Spent)> _peers = [];
    private (long SinceStamp, int Spent) _total;

    /// <summary>Counts one challenge against the per-peer and total limits; false if either is reached.</summary>
    public bool TryTake(NodeId peer)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            var total = Refill(_total, now, _totalRefill);
            var own = Refill(_peers.GetValueOrDefault(peer), now, _refill);
            if (total.Spent >= TotalBurst || own.Spent >= Burst) return false;
            // Flooding the table with new keys resets it, but the total budget still applies.
            if (_peers.Count >= MaxPeers && !_peers.ContainsKey(peer)) _peers.Clear();
            _peers[peer] = (own.SinceStamp, own.Spent + 1);
            _total = (total.SinceStamp, total.Spent + 1);
            return true;
        }
    }

    private (long SinceStamp, int Spent) Refill((long SinceStamp, int Spent) budget, long now, TimeSpan refill)
    {
        if (budget.Spent == 0) return (now, 0);
        var refilled = (int)Math.Min(budget.Spent, time.GetElapsedTime(budget.SinceStamp, now) / refill);
        if (refilled == budget.Spent) return (now, 0);
        var since = budget.SinceStamp + (long)(refilled * refill.TotalSeconds * time.TimestampFrequency);
        return (since, budget.Spent - refilled);
    }
}
