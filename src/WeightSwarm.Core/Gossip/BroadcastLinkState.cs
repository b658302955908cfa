namespace WeightSwarm.Core.Gossip;

/// <summary>The state that <see cref="PlumtreeBroadcaster"/> keeps for one link.</summary>
internal sealed class BroadcastLinkState
{
    /// <summary>Whether complete records are pushed on this link, rather than only their ids.</summary>
    public bool Eager { get; set; } = true;

    /// <summary>Monotonic time at which a Plumtree prune message was last sent on this link.</summary>
    public long PrunedMs { get; set; } = long.MinValue;

    /// <summary>Short record ids queued for the next announcement to the peer.</summary>
    public SortedSet<ulong> PendingAnnouncements { get; } = [];
}
