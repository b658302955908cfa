using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Limits how often peers may challenge this node, because each answer costs disk reads. Thread-safe.
/// </summary>
internal sealed class ChallengeRateLimiter(TimeProvider time, Func<TimingProfile>? getTimings = null)
{
    public const int Burst = 64;

    private const int MaxPeers = 4096;

    // Enough for a slice's release and the erasure of its trash, with retries.
    private const int HandoverLeavesPerPiece = 4, HandoverSampleLeaves = 64;
    private const long HandoverPeriodMs = 86_400_000;

    // A token is one millisecond, and a challenge costs the time that it takes to earn another.
    private const long CostMs = 2_000;

    private readonly Lock _lock = new();
    private readonly long _started = time.GetTimestamp();
    private readonly Dictionary<NodeId, TokenBucket> _peers = [];
    private Dictionary<(Hash256 Model, int Slice), int> _handoverLeaves = [];
    private long _handoverPeriod;

    private long NowMs => (long)time.GetElapsedTime(_started).TotalMilliseconds;

    /// <summary>
    /// Counts a challenge for up to eight pieces; false if the peer has reached its limit. One for a single 16 KiB
    /// block counts as a quarter, so that a peer can finish auditing a node with many replicas on schedule.
    /// </summary>
    public bool TryTake(NodeId peer, int leaves = ChallengeLeafSelector.MaxLeaves)
    {
        // At drill pace, routine audits would otherwise use up the credit that the proofs for a release need.
        var speedup = TimingProfile.Real.PlanMs / (getTimings?.Invoke() ?? TimingProfile.Real).PlanMs;
        var rate = new TokenBucketRate(Burst * CostMs, MilliPerSecond: 1_000_000).Scale(speedup);
        lock (_lock)
        {
            if (!_peers.TryGetValue(peer, out var bucket) && _peers.Count >= MaxPeers) _peers.Clear();
            if (!bucket.TryTake(rate, GetCostMs(leaves), NowMs)) return false;
            _peers[peer] = bucket;
            return true;
        }
    }

    /// <summary>
    /// Takes back the charge for a challenge about a held slice that the peer is handing over. All peers share a daily
    /// allowance for each slice, so pretending to hand over gains only a few reads of it. False if that is used up.
    /// </summary>
    public bool TryRefundHandover(NodeId peer, PossessionChallenge challenge, int pieces)
    {
        lock (_lock)
        {
            var (key, period) = ((challenge.Model, challenge.Slice), NowMs / HandoverPeriodMs);
            if (period != _handoverPeriod) (_handoverPeriod, _handoverLeaves) = (period, []);
            var leaves = _handoverLeaves.GetValueOrDefault(key) + challenge.Leaves;
            if (leaves > HandoverSampleLeaves + HandoverLeavesPerPiece * pieces) return false;
            _handoverLeaves[key] = leaves;
            var bucket = _peers.GetValueOrDefault(peer);
            bucket.Refund(GetCostMs(challenge.Leaves));
            _peers[peer] = bucket;
            return true;
        }
    }

    /// <summary>Returns the time in which a peer earns one challenge for so many blocks.</summary>
    public static long GetCostMs(int leaves) => leaves == 1 ? CostMs / 4 : CostMs;
}
