namespace WeightSwarm.Core.Protocol.Records;

/// <summary>The result of trying to add a record to the record set.</summary>
public enum AddRecordResult
{
    /// <summary>The record is new and was stored.</summary>
    Accepted,
    /// <summary>The record is already in the set.</summary>
    Duplicate,
    /// <summary>
    /// The record lost to a stored one with the same key: that one is newer, or wins an <see cref="Equivocation"/>.
    /// Also returned for a proposal that is over the author's or the network's limit.
    /// </summary>
    Stale,
    /// <summary>
    /// The record replaced one with the same sequence number, because its id is larger. The author is flagged for
    /// signing conflicting records.
    /// </summary>
    Equivocation,
    /// <summary>The record cannot be decoded, or fails <see cref="RecordBodyCodec.IsWellFormed"/>.</summary>
    Malformed,
    /// <summary>The record is dated further in the future than the allowed clock skew.</summary>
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
}
