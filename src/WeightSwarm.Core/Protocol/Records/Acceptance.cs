namespace WeightSwarm.Core.Protocol.Records;

/// <summary>The verdict on a record offered to the record set.</summary>
public enum Acceptance
{
    /// <summary>The record is new and was stored.</summary>
    Accepted,
    /// <summary>The record is already in the set.</summary>
    Duplicate,
    /// <summary>
    /// The register holds a later record, or one with the same seq and a larger id (which flags the author).
    /// </summary>
    Stale,
    /// <summary>
    /// The record has the same seq as a different stored one, and replaced it because its id is larger. The author is
    /// flagged.
    /// </summary>
    Equivocation,
    /// <summary>The envelope is invalid, or the subject or body is invalid for its kind.</summary>
    Malformed,
    /// <summary>The issue time or seq is further in the future than the allowed clock skew.</summary>
    Future,
    /// <summary>The lease has ended.</summary>
    Expired,
    /// <summary>The lease exceeds the maximum for its kind.</summary>
    TooLongLived,
    /// <summary>
    /// The author may not publish this record: it is not the founder or a curator, or is out of scope.
    /// </summary>
    NotAuthorised,
    /// <summary>The signature is invalid.</summary>
    BadSignature,
    /// <summary>
    /// The record belongs to a bucket that this node does not subscribe to, and was not checked further.
    /// </summary>
    NotSubscribed,
}
