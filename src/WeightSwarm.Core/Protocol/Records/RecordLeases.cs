using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// When each record of a set ends. A record lives by its own lease, and for as long as a renewal of the same author
/// lists it. This follows from the records in the set alone: what a newer renewal no longer lists is back to its own
/// lease. All times are milliseconds; ends are monotonic.
/// </summary>
internal sealed class RecordLeases(RecordTable table)
{
    // One more than the highest page of any renewal that was here; it is hardly ever more than one.
    private int _pages;

    /// <summary>The renewals in the set that list a record.</summary>
    public IEnumerable<Record> RenewalsOf(Record record)
    {
        for (var page = 0; page < _pages; page++)
            if (table.Find(Renewals.Key(record.Author, page)) is { } renewal && Renewals.Lists(renewal, record))
                yield return renewal;
    }

    /// <summary>When a record that comes into the set now will end.</summary>
    public long EndMs(Record record, long clockSkewMs, Instant now) =>
        record.IsPermanent ? long.MaxValue : Math.Max(OwnEndMs(record, clockSkewMs, now), RenewedUntilMs(record));

    /// <summary>Whether a renewal keeps a record alive now.</summary>
    public bool IsRenewed(Record record, Instant now) => RenewedUntilMs(record) > now.MonotonicMs;

    /// <summary>Moves the ends of all records that a renewal lists, or listed.</summary>
    /// <param name="renewal">The renewal that is in the set now; null when one was taken out.</param>
    /// <param name="old">The renewal that was in its place; null for none.</param>
    /// <param name="clockSkewMs">How far clocks may differ.</param>
    /// <param name="now">The time.</param>
    public void Update(Record? renewal, Record? old, long clockSkewMs, Instant now)
    {
        if (renewal is not null) _pages = Math.Max(_pages, 1 + Renewals.PageOf(renewal));
        var listed = renewal is null ? [] : Renewals.Listed(renewal);
        foreach (var shortId in listed) MoveEnd(shortId, renewal!.Author, clockSkewMs, now);
        if (old is null) return;
        foreach (var shortId in Renewals.Listed(old))
            if (listed.BinarySearch(shortId) < 0)
                MoveEnd(shortId, old.Author, clockSkewMs, now);
    }

    private void MoveEnd(ulong shortId, NodeId author, long clockSkewMs, Instant now) => table.MoveEnds(
        shortId, author,
        // Setting the wall clock must not make a lease longer than it was.
        (record, endsMs) => Math.Max(Math.Min(endsMs, OwnEndMs(record, clockSkewMs, now)), RenewedUntilMs(record)));

    /// <summary>When the last renewal that lists a record ends; <see cref="long.MinValue"/> for none.</summary>
    private long RenewedUntilMs(Record record)
    {
        var untilMs = long.MinValue;
        if (!Renewals.MayRenew(record.Kind)) return untilMs;
        for (var page = 0; page < _pages; page++)
            if (table.Find(Renewals.Key(record.Author, page), out var endsMs) is { } renewal &&
                Renewals.Lists(renewal, record.Id.Prefix))
                untilMs = Math.Max(untilMs, endsMs);
        return untilMs;
    }

    /// <summary>The wall clock may be wrong here or at the author; whatever it says, the lease lasts no longer than its
    /// length on the monotonic clock.</summary>
    private static long OwnEndMs(Record record, long clockSkewMs, Instant now) => now.MonotonicMs +
        Math.Min(record.IssuedMs + record.TtlMs - now.UnixMs, record.TtlMs) + clockSkewMs;
}
