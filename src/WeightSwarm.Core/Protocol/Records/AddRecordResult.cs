namespace WeightSwarm.Core.Protocol.Records;

/// <summary>The result of trying to add a record to the record set.</summary>
public enum AddRecordResult
{
    /// <summary>The record is new and was stored.</summary>
    Accepted,
    /// <summary>The record is already in the set.</summary>
    Duplicate,
    /// <summary>
    /// Superseded: the stored record with this key is newer, or has the same sequence number and a larger id. In the
    /// latter case, the author is flagged for signing conflicting records.
    /// </summary>
    Stale,
    /// <summary>
    /// The record replaced one with the same sequence number, because its id is larger. The author is flagged for
    /// signing conflicting records.
    /// </summary>
    Equivocation,
    /// <summary>The envelope is invalid, or the subject or body is invalid for its kind.</summary>
    Malformed,
    /// <summary>The issue time or time-based sequence number is ahead by more than the allowed clock skew.</summary>
    Future,
    /// <summary>The record has expired.</summary>
    Expired,
    /// <summary>The record's lifetime exceeds the maximum for its kind of record.</summary>
    TooLongLived,
    /// <summary>
    /// The author may not publish this record: it is not the founder or a curator (a key allowed to add models), or the
    /// model is outside the curator's scope.
    /// </summary>
    NotAuthorised,
    /// <summary>The signature is invalid.</summary>
    BadSignature,
    /// <summary>
    /// The record is in a catalogue shard this node does not subscribe to; it is not checked further.
    /// </summary>
    NotSubscribed,
}
