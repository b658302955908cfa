using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Rate-limits timed hashes, each of which reads up to 64 MiB. Per peer: a burst of eight, then one every 90 minutes (1
/// GiB a day). In total: a burst of 32, then one every five minutes (19 GB a day). Thread-safe.
/// </summary>
internal sealed class TimedBudget(TimeProvider time)
{
    /// <summary>Maximum burst for one peer.</summary>
    public const int Burst = 8;

    /// <summary>Maximum burst for all peers together.</summary>
    public const int BurstOfAll = 32;

    private const int MaxPeers = 4096;
    private static readonly TimeSpan _refill = TimeSpan.FromMinutes(90), _refillOfAll = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, (long SinceStamp, int Spent)> _peers = [];
    private (long SinceStamp, int Spent) _all;

    /// <summary>
    /// Charges one hash to the peer's budget and the total budget. Returns false if either is used up.
    /// </summary>
    public bool TryTake(NodeId peer)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            var all = Back(_all, now, _refillOfAll);
            var own = Back(_peers.GetValueOrDefault(peer), now, _refill);
            if (all.Spent >= BurstOfAll || own.Spent >= Burst) return false;
            // Flooding the table with new keys resets it, but the total budget still applies.
            if (_peers.Count >= MaxPeers && !_peers.ContainsKey(peer)) _peers.Clear();
            _peers[peer] = (own.SinceStamp, own.Spent + 1);
            _all = (all.SinceStamp, all.Spent + 1);
            return true;
        }
    }

    private (long SinceStamp, int Spent) Back((long SinceStamp, int Spent) budget, long now, TimeSpan refill)
    {
        if (budget.Spent == 0) return (now, 0);
        var back = (int)Math.Min(budget.Spent, time.GetElapsedTime(budget.SinceStamp, now) / refill);
        if (back == budget.Spent) return (now, 0);
        var since = budget.SinceStamp + (long)(back * refill.TotalSeconds * time.TimestampFrequency);
        return (since, budget.Spent - back);
    }
}
