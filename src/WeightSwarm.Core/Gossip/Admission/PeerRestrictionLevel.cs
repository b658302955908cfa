namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>How a peer is treated, based on its score. Each level adds to the earlier levels' restrictions.</summary>
public enum PeerRestrictionLevel
{
    /// <summary>No restrictions.</summary>
    Normal,
    /// <summary>The peer cannot be a neighbour in the overlay.</summary>
    Unlinked,
    /// <summary>The records that the peer sends, and the record ids that it announces, are dropped unread.</summary>
    Ignored,
    /// <summary>The peer's streams are temporarily rejected.</summary>
    Banned,
}
