using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Computes when gossiped records expire. Each has a time to live, which its author can extend by listing the record in
/// a renewal record. Only the current renewals count: if a newer one omits the record, its original expiry applies
/// again. Times are in milliseconds, and expiry times are on the monotonic clock.
/// </summary>
internal sealed class RecordExpiryCalculator(RecordTable table)
{
    // One more than the highest renewal page seen so far; almost always at most 1.
    private int _pages;

    public IEnumerable<Record> FindRenewals(Record record)
    {
        for (var page = 0; page < _pages; page++)
            if (table.Find(LeaseRenewalCodec.GetKey(record.Author, page)) is { } renewal
                && LeaseRenewalCodec.Lists(renewal, record))
                yield return renewal;
    }

    /// <summary>Returns the expiry time of a record that is being stored.</summary>
    public long ComputeExpiryMs(Record record, long clockSkewMs, Instant now) =>
        record.IsPermanent
            ? long.MaxValue : Math.Max(ComputeOwnExpiryMs(record, clockSkewMs, now), GetRenewedUntilMs(record));

    public bool IsRenewed(Record record, Instant now) => GetRenewedUntilMs(record) > now.MonotonicMs;

    /// <summary>
    /// Recomputes the expiry times of the records that a lease renewal lists, or that the one it replaces listed.
    /// <paramref name="renewal"/> is null if <paramref name="old"/> was removed; that is null if nothing was replaced.
    /// </summary>
    public void Update(Record? renewal, Record? old, long clockSkewMs, Instant now)
    {
        if (renewal is not null) _pages = Math.Max(_pages, 1 + LeaseRenewalCodec.GetPage(renewal));
        var listed = renewal is null ? [] : LeaseRenewalCodec.GetListedIds(renewal);
        foreach (var shortId in listed) UpdateExpiry(shortId, renewal!.Author, clockSkewMs, now);
        if (old is null) return;
        foreach (var shortId in LeaseRenewalCodec.GetListedIds(old))
            if (listed.BinarySearch(shortId) < 0)
                UpdateExpiry(shortId, old.Author, clockSkewMs, now);
    }

    private void UpdateExpiry(ulong shortId, NodeId author, long clockSkewMs, Instant now) => table.UpdateExpiries(
        shortId, author,
        // A change of the wall clock must not extend a lease.
        (record, endsMs) =>
            Math.Max(Math.Min(endsMs, ComputeOwnExpiryMs(record, clockSkewMs, now)), GetRenewedUntilMs(record)));

    /// <summary>
    /// Returns the latest expiry time of the renewals that list a record; <see cref="long.MinValue"/> if none does.
    /// </summary>
    private long GetRenewedUntilMs(Record record)
    {
        var untilMs = long.MinValue;
        if (!LeaseRenewalCodec.MayRenew(record.Kind)) return untilMs;
        for (var page = 0; page < _pages; page++)
            if (table.Find(LeaseRenewalCodec.GetKey(record.Author, page), out var endsMs) is { } renewal &&
                LeaseRenewalCodec.Lists(renewal, record.Id.Prefix))
                untilMs = Math.Max(untilMs, endsMs);
        return untilMs;
    }

    /// <summary>
    /// Returns the monotonic time at which a record expires unless it is renewed. The remaining time is capped at the
    /// record's full time to live, because the author's or this node's wall clock may be wrong.
    /// </summary>
    private static long ComputeOwnExpiryMs(Record record, long clockSkewMs, Instant now) => now.MonotonicMs +
        Math.Min(record.IssuedMs + record.TtlMs - now.UnixMs, record.TtlMs) + clockSkewMs;
}
