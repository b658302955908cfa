namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The lease renewals that <see cref="RecordSender"/> has recently pushed on one stream.</summary>
internal sealed class SentLeaseRenewals(long sinceMs)
{
    /// <summary>When tracking started, on the monotonic clock.</summary>
    public long SinceMs { get; } = sinceMs;

    /// <summary>
    /// The lease renewals pushed before the records they renew, by short id. The value becomes false once the peer
    /// requests that renewal.
    /// </summary>
    public SortedDictionary<ulong, bool> SentAhead { get; } = [];
}
