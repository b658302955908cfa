namespace WeightSwarm.Core.Protocol.Records;

/// <summary>The result of trying to add a record to the record set.</summary>
public enum RecordAcceptance
{
    /// <summary>The record is new and was stored.</summary>
    Accepted,
    /// <summary>The record is already in the set.</summary>
    Duplicate,
    /// <summary>
    /// A later record is stored under the same key, or one with the same sequence number and a larger id (in which case
    /// the author is flagged for equivocation).
    /// </summary>
    Stale,
    /// <summary>
    /// The record has the same sequence number as a different stored one, and replaced it because its id is larger. The
    /// author is flagged for equivocation.
    /// </summary>
    Equivocation,
    /// <summary>The envelope is invalid, or the subject or body is invalid for its kind.</summary>
    Malformed,
    /// <summary>The issue time or time-based sequence number is ahead by more than the allowed clock skew.</summary>
    Future,
    /// <summary>The lease has ended.</summary>
    Expired,
    /// <summary>The lease exceeds the maximum for its kind.</summary>
    TooLongLived,
    /// <summary>
    /// The author may not publish this record: it is not the network's founder or a curator, or the model is outside
    /// the curator's scope.
    /// </summary>
    NotAuthorised,
    /// <summary>The signature is invalid.</summary>
    BadSignature,
    /// <summary>
    /// The record is in a catalogue shard this node does not subscribe to; it is not checked further.
    /// </summary>
    NotSubscribed,
}
