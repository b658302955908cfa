using Google.Protobuf;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>
/// Collects the ranges of a reconciliation message in order, marks gaps between them as skipped, and tracks the
/// remaining space.
/// </summary>
internal sealed class ReconcileMessageWriter
{
    /// <summary>
    /// Maximum encoded size of a range, excluding any id list: 3 bytes for tag and length, 40 for the key at which it
    /// ends (6 for the day, 34 for the id) and 14 for the fingerprint, rounded up.
    /// </summary>
    private const int RangeBytes = 64;

    private const int HeaderBytes = 64;
    private readonly List<V1.Range> _ranges = [];
    private KeyRangeBound _at = KeyRangeBound.Start;
    private int _bytes = HeaderBytes;

    public IReadOnlyList<V1.Range> Ranges => _ranges;

    public bool IsEmpty => _ranges.Count == 0;

    /// <summary>Whether this many more ranges, including skipped ones, and bytes of ids fit in the message.</summary>
    public bool HasSpace(int ranges, int idBytes = 0) =>
        _ranges.Count + ranges <= ReconcileLimits.MaxRanges
        && _bytes + (ranges * RangeBytes) + idBytes <= ReconcileLimits.MaxMessageBytes;

    public void WriteFingerprint(KeyRangeBound lower, KeyRangeBound upper, RangeFingerprint fingerprint) =>
        Write(lower, upper, new V1.Range { Fingerprint = UnsafeByteOperations.UnsafeWrap(fingerprint.ToArray()) });

    /// <summary>Writes a range as a list of its record ids, 32 bytes each, in ascending order.</summary>
    public void WriteIds(KeyRangeBound lower, KeyRangeBound upper, byte[] ids) =>
        Write(lower, upper, new V1.Range { Ids = UnsafeByteOperations.UnsafeWrap(ids) });

    private void Write(KeyRangeBound lower, KeyRangeBound upper, V1.Range range)
    {
        if (lower.CompareTo(_at) > 0) Append(lower, new V1.Range { Skip = true });
        Append(upper, range);
    }

    private void Append(KeyRangeBound upper, V1.Range range)
    {
        if (!upper.IsEnd)
        {
            Span<byte> id = stackalloc byte[Hash256.Size];
            upper.Key.Id.CopyTo(id);
            range.UntilDays = upper.Key.Day - _at.Key.Day;
            range.UntilId = ByteString.CopyFrom(id.TrimEnd((byte)0));
        }
        _at = upper;
        _ranges.Add(range);
        _bytes += range.CalculateSize() + 4;
    }
}
