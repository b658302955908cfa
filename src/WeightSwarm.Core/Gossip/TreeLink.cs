namespace WeightSwarm.Core.Gossip;

/// <summary>The state that <see cref="Broadcast"/> keeps for one link.</summary>
internal sealed class TreeLink
{
    /// <summary>Whether complete records are pushed on this link, rather than only their ids.</summary>
    public bool Eager { get; set; } = true;

    /// <summary>When a prune was last sent, on the monotonic clock.</summary>
    public long PrunedMs { get; set; } = long.MinValue;

    /// <summary>Short ids queued for the next announcement.</summary>
    public SortedSet<ulong> PendingAnnouncements { get; } = [];
}
