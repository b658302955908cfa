namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>Identifies a stream to a peer. Assigned by the I/O layer and never reused while the process runs.</summary>
public readonly record struct SessionId(long Value) : IComparable<SessionId>
{
    /// <inheritdoc/>
    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override int GetHashCode() => Value.GetHashCode();
}
