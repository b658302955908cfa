namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The lease renewals (records that extend other records' lifetimes) recently sent on one stream.</summary>
internal sealed class SentLeaseRenewals(long sinceMs)
{
    /// <summary>Monotonic time at which the first of them was sent.</summary>
    public long SinceMs { get; } = sinceMs;

    /// <summary>
    /// The short ids of the renewals that were sent ahead of the records they extend. A value of true means that the
    /// next request for that renewal is skipped as a duplicate.
    /// </summary>
    public SortedDictionary<ulong, bool> SentAhead { get; } = [];
}
