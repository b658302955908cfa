namespace WeightSwarm.Control.Replies;

/// <summary>A model's place in the network.</summary>
public enum ModelState
{
    /// <summary>The model is in the catalogue.</summary>
    Active,

    /// <summary>The model was removed from the catalogue.</summary>
    Withdrawn,

    /// <summary>The model waits for a curator.</summary>
    Proposed,

    /// <summary>The network does not know it.</summary>
    Local,
}

/// <summary>Whether a local model was offered to the network.</summary>
public enum OfferState
{
    /// <summary>The owner has not offered it.</summary>
    NotOffered,

    /// <summary>The model waits to be catalogued or proposed.</summary>
    Offered,

    /// <summary>The network does not accept it.</summary>
    Refused,

    /// <summary>The model is in the catalogue.</summary>
    Catalogued,
}

/// <summary>The state of a required model that has no risk rating.</summary>
public enum DependencyState
{
    /// <summary>The network does not know it.</summary>
    None,

    /// <summary>The model waits for a curator.</summary>
    Proposed,

    /// <summary>This node is downloading it.</summary>
    Fetching,

    /// <summary>Only some of its files are catalogued.</summary>
    Partial,
}

/// <summary>
/// Whether a member's replicas count, as <c>members</c> and <c>peers</c> report it. From <see cref="Unconfirmed"/> on,
/// none of them does.
/// </summary>
public enum ReportedStanding
{
    /// <summary>The member's replicas count.</summary>
    Counted,

    /// <summary>The member's replicas count within the limit for nodes on probation.</summary>
    Probation,

    /// <summary>One of its copies awaits its first audit, or it has stopped answering audits.</summary>
    Unchecked,

    /// <summary>The member is paused or at its monthly cap, so it counts like one that is offline.</summary>
    Paused,

    /// <summary>Other members have not confirmed its location.</summary>
    Unconfirmed,

    /// <summary>The network requires an approval that it lacks.</summary>
    Unapproved,

    /// <summary>This node's owner has blocked it.</summary>
    BlockedHere,

    /// <summary>The founder has blocked it.</summary>
    Blocked,

    /// <summary>Its subnet has too many members.</summary>
    OverLimit,

    /// <summary>The node is not a member now.</summary>
    Absent,
}
