using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Counts the catalogue's entries and commits, on which rate limits depend.</summary>
internal sealed class RecordCensus(ulong salt)
{
    private readonly FlatHashMap<Hash256, int> _entries = new(salt);

    /// <summary>The number of slices in all catalogue entries and withdrawals. A commit record counts as one.</summary>
    public long Slices { get; private set; }

    /// <summary>Whether a node signs records of this kind for each model or slice.</summary>
    public static bool IsPerModel(RecordKind kind) =>
        kind is RecordKind.Holding or RecordKind.Claim or RecordKind.ReleaseIntent or RecordKind.OriginReport;

    /// <summary>Whether a record, which may be malformed, is a node's statement about a model with an entry.</summary>
    public bool IsAboutCatalogue(Record record) => IsPerModel(record.Kind) && record.Subject.Length >= Hash256.Size
        && _entries.TryGetValue(RecordBodyCodec.GetModel(record), out _);

    public void Add(Record record) => Count(record, 1);

    public void Remove(Record record) => Count(record, -1);

    private void Count(Record record, int change)
    {
        if (record.Kind == RecordKind.Entry)
        {
            var model = RecordBodyCodec.GetModel(record);
            Slices += change * Math.Max(1, record.GetBody(V1.Entry.Parser).SliceLeaves.Count);
            if ((_entries.GetOrAddRef(model) += change) == 0) _entries.Remove(model);
        }
        else if (record.Kind == RecordKind.Commit) Slices += change;
    }
}
