using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// A reconciliation index of the records that <paramref name="includes"/> selects, for older peers. It omits
/// commit records, and permanent records that expired by a cutoff. Those peers reject them, so the two sets would
/// never converge.
/// </summary>
internal sealed class UnexpiredRecordIndex(RecordTable table, Func<Record, bool> includes)
{
    // Built on first use: a node that meets no old daemon does not pay for it.
    private RecordReconciliationIndex? _index;

    // The index is correct for cutoffs in [_cutoffMs, _nextLapseMs).
    private long _cutoffMs, _nextLapseMs;

    /// <summary>Whether these network rules or this catalogue entry expired by the cutoff, a Unix time.</summary>
    public static bool HasLapsed(Record record, long cutoffMs) =>
        record.IsPermanent && record.IssuedMs + record.TtlMs <= cutoffMs;

    /// <summary>Returns the records not expired by a Unix time. Always updates and returns the same index.</summary>
    public RecordReconciliationIndex Get(long cutoffMs)
    {
        if (_index is not null && cutoffMs >= _cutoffMs && cutoffMs < _nextLapseMs) return _index;
        var isNew = _index is null;
        _index ??= new RecordReconciliationIndex();
        (_cutoffMs, _nextLapseMs) = (cutoffMs, long.MaxValue);
        foreach (var record in table.All)
            if (HasLapsed(record, cutoffMs)) Remove(record);
            else if (isNew || record.IsPermanent) Add(record);
        return _index;
    }

    public void Add(Record record)
    {
        if (_index is null || record.Kind == RecordKind.Commit) return;
        if (!includes(record) || HasLapsed(record, _cutoffMs)) return;
        _index.Add(record.IndexItem);
        if (record.IsPermanent) _nextLapseMs = Math.Min(_nextLapseMs, record.IssuedMs + record.TtlMs);
    }

    public void Remove(Record record) => _index?.Remove(record.IndexItem);
}
