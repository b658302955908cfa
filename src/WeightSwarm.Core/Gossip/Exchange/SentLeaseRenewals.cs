namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>The lease renewals that <see cref="RecordSender"/> has recently pushed on one stream.</summary>
internal sealed class SentLeaseRenewals(long sinceMs)
{
    /// <summary>When tracking started, on the monotonic clock.</summary>
    public long SinceMs { get; } = sinceMs;

    /// <summary>
    /// Maps a lease renewal's short id to whether it was pushed ahead of its records and has not been requested since.
    /// </summary>
    public SortedDictionary<ulong, bool> SentAhead { get; } = [];
}
