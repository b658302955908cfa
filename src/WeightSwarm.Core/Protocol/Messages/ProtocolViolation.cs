namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>A protocol violation: something that an honest node never does, or does only rarely.</summary>
public enum ProtocolViolation
{
    /// <summary>A gossip frame, a signed record's envelope or a reconciliation range is malformed.</summary>
    Malformed,
    /// <summary>A record with an invalid signature.</summary>
    BadSignature,
    /// <summary>A frame or list that exceeds its size limit.</summary>
    Oversized,
    /// <summary>A frame out of sequence, such as one before the hello.</summary>
    OutOfTurn,
    /// <summary>Two records with the same sequence number. Attributed to the author, not the forwarder.</summary>
    Equivocation,
    /// <summary>The peer exceeded a rate limit.</summary>
    OverBudget,
    /// <summary>The peer announced a record and did not send it on request.</summary>
    BrokenPromise,
    /// <summary>The peer sent an unrequested response, such as model metadata or a proof of possession.</summary>
    Unasked,
    /// <summary>A record dated further in the future than the allowed clock skew.</summary>
    Future,
    /// <summary>The peer does not read the data that it requested.</summary>
    SlowReader,
}
