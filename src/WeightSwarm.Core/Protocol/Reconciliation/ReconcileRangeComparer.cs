using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>Compares the ranges in a peer's message with the local record index and builds the reply.</summary>
/// <remarks>A range that differs is "expanded": the reply lists its ids if there are few, and otherwise splits it. When
/// the reply is nearly full, a range is "echoed" instead: the reply carries only its local fingerprint, and the peer
/// expands it. If even that does not fit, one fingerprint covers all remaining ranges. The first eight expansions need
/// leave no space for echoes, so every round makes progress.</remarks>
internal sealed class ReconcileRangeComparer(RecordReconciliationIndex index, RangeFingerprintKey key)
{
    private const int PriorityExpansions = 8;
    private int _expansions;
    private bool _full;

    public ReconcileMessageWriter Writer { get; } = new();

    public List<Hash256> ToPush { get; } = [];

    public List<Hash256> ToWant { get; } = [];

    public long ItemsRead { get; private set; }

    /// <summary>
    /// Writes the first message of a set reconciliation, which splits all local records into 16 ranges. With
    /// <paramref name="asOne"/> it has a single fingerprint instead, for a peer that probably has the same records.
    /// </summary>
    public void Open(bool asOne)
    {
        if (asOne) Writer.WriteFingerprint(
            KeyRangeBound.Start, KeyRangeBound.End, ComputeFingerprint(0, index.Count));
        else Expand(KeyRangeBound.Start, KeyRangeBound.End, 0, index.Count);
    }

    public void Compare(List<ReceivedKeyRange> ranges)
    {
        for (int i = 0; i < ranges.Count; i++)
        {
            ReceivedKeyRange range = ranges[i];
            long from = index.Rank(range.Lower), to = index.Rank(range.Upper);
            if (range.Wire.BodyCase == V1.Range.BodyOneofCase.Ids) CompareIds(ranges, i, from, to);
            else if (!_full) CompareFingerprint(ranges, i, from, to);
        }
    }

    private void CompareIds(List<ReceivedKeyRange> ranges, int i, long from, long to)
    {
        ReceivedKeyRange range = ranges[i];
        var comparison = new RecordIdListComparison(HashListCodec.Read(range.Wire.Ids.Span), ToPush);
        index.Visit(from, to, ref comparison);
        ItemsRead += to - from;
        comparison.AddMissing(ToWant);
        if (comparison.FirstOverflow < 0 || _full) return;
        long left = from + comparison.FirstOverflow;
        KeyRangeBound lower = left == from
            ? range.Lower : KeyRangeBound.Between(index.GetAt(left - 1), index.GetAt(left));
        Echo(lower, ranges, i, left, to);
    }

    private void CompareFingerprint(List<ReceivedKeyRange> ranges, int i, long from, long to)
    {
        ReceivedKeyRange range = ranges[i];
        RangeFingerprint ours = ComputeFingerprint(from, to);
        if (RangeFingerprint.TryRead(range.Wire.Fingerprint.Span, out RangeFingerprint theirs) && theirs == ours)
            return;
        int echoes = ranges[^1].Position - range.Position;
        if (CanExpand(to - from, echoes) || (_expansions < PriorityExpansions && CanExpand(to - from, echoes: 0)))
        {
            Expand(range.Lower, range.Upper, from, to);
            return;
        }
        Echo(range.Lower, ranges, i, from, to);
    }

    /// <summary>Whether the reply has space to detail one range and add a fingerprint for each remaining one.</summary>
    private bool CanExpand(long count, int echoes) => count < ReconcileLimits.ListBelow
        ? Writer.HasSpace(1 + 1 + echoes + 2, (int)count * Hash256.Size)
        : Writer.HasSpace(1 + ReconcileLimits.SplitInto + echoes + 2);

    /// <summary>
    /// Adds this node's fingerprint of a range of records to the reply. If the reply is nearly full, one fingerprint
    /// covers this range and all remaining ones.
    /// </summary>
    private void Echo(KeyRangeBound lower, List<ReceivedKeyRange> ranges, int i, long from, long to)
    {
        KeyRangeBound upper = ranges[i].Upper;
        if (!Writer.HasSpace(2 + 2))
        {
            _full = true;
            upper = ranges[^1].Upper;
            to = index.Rank(upper);
        }
        Writer.WriteFingerprint(lower, upper, ComputeFingerprint(from, to));
    }

    private void Expand(KeyRangeBound lower, KeyRangeBound upper, long from, long to)
    {
        _expansions++;
        if (to - from < ReconcileLimits.ListBelow) List(lower, upper, from, to);
        else Split(lower, upper, from, to);
    }

    private void List(KeyRangeBound lower, KeyRangeBound upper, long from, long to)
    {
        var ids = new RecordIdCollector(new List<Hash256>((int)(to - from)));
        index.Visit(from, to, ref ids);
        ItemsRead += to - from;
        Writer.WriteIds(lower, upper, ids.ToBytes());
    }

    private void Split(KeyRangeBound lower, KeyRangeBound upper, long from, long to)
    {
        long start = from;
        for (int part = 1; part <= ReconcileLimits.SplitInto; part++)
        {
            long end = from + (part * (to - from) / ReconcileLimits.SplitInto);
            KeyRangeBound bound = end == to
                ? upper : KeyRangeBound.Between(index.GetAt(end - 1), index.GetAt(end));
            Writer.WriteFingerprint(lower, bound, ComputeFingerprint(start, end));
            (lower, start) = (bound, end);
        }
    }

    private RangeFingerprint ComputeFingerprint(long from, long to)
    {
        ItemsRead += to - from;
        return index.ComputeFingerprint(from, to, key);
    }
}
