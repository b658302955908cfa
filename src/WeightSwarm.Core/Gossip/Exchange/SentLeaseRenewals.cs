namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The lease renewals that <see cref="RecordSender"/> has recently pushed on one stream.</summary>
internal sealed class SentLeaseRenewals(long sinceMs)
{
    /// <summary>Monotonic time at which this object started tracking the lease renewals sent to the peer.</summary>
    public long SinceMs { get; } = sinceMs;

    /// <summary>
    /// The short ids of renewal records that were sent to the peer unrequested, before the records whose expiry they
    /// extend. The value is true until the peer requests that renewal.
    /// </summary>
    public SortedDictionary<ulong, bool> SentAhead { get; } = [];
}
