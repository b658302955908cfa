namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>Names one stream between this node and a peer; never used again within one run.</summary>
/// <param name="Value">Given by the driver.</param>
public readonly record struct SessionId(long Value) : IComparable<SessionId>
{
    /// <inheritdoc/>
    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override int GetHashCode() => Value.GetHashCode();
}
