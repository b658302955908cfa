using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Counts the records on which rate limits depend: catalogue entries, and this node's own.</summary>
internal sealed class RecordCensus(ulong salt)
{
    private readonly FlatHashMap<Hash256, int> _entries = new(salt);
    private readonly SortedDictionary<RecordKind, (long Live, long Removed)> _own = [];

    public NodeId Self { get; set; }

    /// <summary>The number of slices in all catalogue entries and withdrawals. A commit record counts as one.</summary>
    public long Slices { get; private set; }

    /// <summary>Whether a node signs records of this kind for each model or slice.</summary>
    public static bool IsPerModel(RecordKind kind) =>
        kind is RecordKind.Holding or RecordKind.Claim or RecordKind.ReleaseIntent or RecordKind.OriginReport;

    /// <summary>Whether a record, which may be malformed, is a node's statement about a model with an entry.</summary>
    public bool IsAboutCatalogue(Record record) => IsPerModel(record.Kind) && record.Subject.Length >= Hash256.Size
        && _entries.TryGetValue(RecordBodyCodec.GetModel(record), out _);

    /// <summary>Counts this node's live records of a kind, and those replaced or expired since it started.</summary>
    public (long Live, long Removed) CountOwn(RecordKind kind) => _own.GetValueOrDefault(kind);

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
        else if (IsPerModel(record.Kind) && record.Author == Self)
        {
            var (live, removed) = CountOwn(record.Kind);
            _own[record.Kind] = (live + change, change < 0 ? removed + 1 : removed);
        }
    }
}
