using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Tracks this node's fetch announcements (claims) against the rate limit that peers apply to each author. Peers drop
/// excess records and penalise their author. A fast node fetching thousands of small models would exceed the limit.
/// </summary>
internal sealed class FetchClaimRateLimiter
{
    private TokenBucket _claims;
    private (TimingProfile? Timings, TokenBucketRate Rate) _limit;

    public void OnPublished(TimingProfile timings, Instant now) =>
        _claims.TryTake(GetRate(timings), 1, now.MonotonicMs);

    /// <summary>Whether a full batch of new fetches could be announced within the rate limit.</summary>
    public bool AllowsBatch(TimingProfile timings, Instant now) =>
        _claims.Has(GetRate(timings), ConcurrentFetchLimiter.MaxClaims, now.MonotonicMs);

    private TokenBucketRate GetRate(TimingProfile timings)
    {
        if (ReferenceEquals(_limit.Timings, timings)) return _limit.Rate;
        var peers = GossipRateLimits.Create(timings).HighVolumeKind;
        // The other half is for progress reports, and for claims that peers remember from before a restart.
        _limit = (timings, peers with { Burst = peers.Burst / 2 });
        return _limit.Rate;
    }
}
