using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>
/// A record's sort key for set reconciliation: first the day of issue (days since 1970-01-01 UTC, which the id commits
/// to), then the id. The day comes first because nodes mostly differ in recent records.
/// </summary>
internal readonly record struct RecordIndexItem(uint Day, Hash256 Id) : IComparable<RecordIndexItem>
{
    public int CompareTo(RecordIndexItem other) => Day != other.Day ? Day.CompareTo(other.Day) : Id.CompareTo(other.Id);
}
