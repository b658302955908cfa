using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>
/// A record's sort key for set reconciliation. Keys are ordered by day and then by id, because most differences between
/// nodes are in recent records.
/// </summary>
/// <param name="Day">The day of issue, in days since 1970-01-01 UTC. The id commits to it.</param>
/// <param name="Id">The record's id.</param>
public readonly record struct RecordIndexItem(uint Day, Hash256 Id) : IComparable<RecordIndexItem>
{
    /// <inheritdoc/>
    public int CompareTo(RecordIndexItem other) => Day != other.Day ? Day.CompareTo(other.Day) : Id.CompareTo(other.Id);
}
