namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>Identifies a stream to a peer. Assigned by the driver and never reused within a run.</summary>
public readonly record struct SessionId(long Value) : IComparable<SessionId>
{
    /// <inheritdoc/>
    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override int GetHashCode() => Value.GetHashCode();
}
