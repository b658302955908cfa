using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;
using Body = WeightSwarm.V1.Range.BodyOneofCase;

namespace WeightSwarm.Core.Protocol.Reconciliation;

/// <summary>A range from a peer's message, with ordered bounds and a fingerprint or id list of valid length.</summary>
internal readonly record struct ReceivedKeyRange(
    int Position, KeyRangeBound Lower, KeyRangeBound Upper, V1.Range Wire);

/// <summary>Validates a whole set reconciliation message before any of it is processed.</summary>
internal static class ReconcileMessageReader
{
    /// <summary>
    /// Returns the ranges to compare, without those that the sender marked to skip. Returns null and a reason if the
    /// message is malformed.
    /// </summary>
    public static List<ReceivedKeyRange>? Read(Reconcile message, out string reason)
    {
        reason = ValidateHeader(message) ?? "";
        if (reason.Length > 0) return null;
        var ranges = new List<ReceivedKeyRange>(message.Ranges.Count);
        KeyRangeBound lower = KeyRangeBound.Start;
        foreach (V1.Range range in message.Ranges)
        {
            string? fault = ValidateUpperBound(range, lower, out KeyRangeBound upper) ?? ValidateBody(range);
            if (fault is not null)
            {
                reason = $"range {ranges.Count}: {fault}";
                return null;
            }
            ranges.Add(new ReceivedKeyRange(ranges.Count, lower, upper, range));
            lower = upper;
        }
        ranges.RemoveAll(range => range.Wire.BodyCase == Body.Skip);
        return ranges;
    }

    private static string? ValidateHeader(Reconcile message)
    {
        int salt = message.Answer ? 0 : RangeFingerprintKey.SaltSize;
        if (message.Ranges.Count > ReconcileLimits.MaxRanges)
            return $"{message.Ranges.Count} ranges, at most {ReconcileLimits.MaxRanges} are allowed";
        if (message.Salt.Length != salt) return $"a salt of {message.Salt.Length} bytes, expected {salt}";
        int size = message.CalculateSize();
        return size > ReconcileLimits.MaxMessageBytes
            ? $"{size} bytes, at most {ReconcileLimits.MaxMessageBytes} are allowed"
            : null;
    }

    private static string? ValidateBody(V1.Range range) => range.BodyCase switch
    {
        Body.Skip => range.Skip ? null : "a skip that is false",
        Body.Fingerprint => range.Fingerprint.Length == RangeFingerprint.Size
            ? null
            : $"a fingerprint of {range.Fingerprint.Length} bytes, not {RangeFingerprint.Size}",
        Body.Ids => ValidateIds(range.Ids.Span),
        _ => "no body",
    };

    private static string? ValidateIds(ReadOnlySpan<byte> ids)
    {
        if (ids.Length % Hash256.Size != 0) return $"ids of {ids.Length} bytes, not a multiple of {Hash256.Size}";
        int count = ids.Length / Hash256.Size;
        if (count > ReconcileLimits.MaxListedIds)
            return $"{count} ids, at most {ReconcileLimits.MaxListedIds} are allowed";
        for (int i = Hash256.Size; i < ids.Length; i += Hash256.Size)
        {
            if (ids.Slice(i - Hash256.Size, Hash256.Size).SequenceCompareTo(ids.Slice(i, Hash256.Size)) >= 0)
                return $"id {i / Hash256.Size} is not after the one before it";
        }
        return null;
    }

    private static string? ValidateUpperBound(V1.Range range, KeyRangeBound lower, out KeyRangeBound upper)
    {
        upper = KeyRangeBound.End;
        if (lower.IsEnd) return "follows the unbounded range";
        if (range.UntilId.Length > Hash256.Size)
            return $"an until_id of {range.UntilId.Length} bytes, at most {Hash256.Size} are allowed";
        if (range.UntilDays == 0 && range.UntilId.IsEmpty) return null;
        ulong day = (ulong)lower.Key.Day + range.UntilDays;
        if (day > uint.MaxValue) return $"ends on day {day}, beyond {uint.MaxValue}";
        Span<byte> id = stackalloc byte[Hash256.Size];
        id.Clear();
        range.UntilId.Span.CopyTo(id);
        upper = KeyRangeBound.Before(new RecordIndexItem((uint)day, new Hash256(id)));
        return upper.CompareTo(lower) > 0 ? null : "does not end after its start";
    }
}
