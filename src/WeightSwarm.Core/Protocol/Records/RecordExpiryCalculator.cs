using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Computes when records expire. A record lives until its own lease ends, and for as long as a lease renewal from the
/// same author lists it. This depends only on the current set: a record that a newer renewal omits reverts to its own
/// lease. Times are in milliseconds, and expiry times are on the monotonic clock.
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

    /// <summary>Returns the expiry time of a record that is added now.</summary>
    public long ComputeExpiryMs(Record record, long clockSkewMs, Instant now) =>
        record.IsPermanent
            ? long.MaxValue : Math.Max(ComputeOwnExpiryMs(record, clockSkewMs, now), GetRenewedUntilMs(record));

    public bool IsRenewed(Record record, Instant now) => GetRenewedUntilMs(record) > now.MonotonicMs;

    /// <summary>
    /// Updates the expiry times of the records listed by a new renewal or by the one that it replaces.
    /// <paramref name="renewal"/> is null after a removal, and <paramref name="old"/> if there was no earlier one.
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

    /// <summary>Returns the latest expiry among a record's renewals; <see cref="long.MinValue"/> for none.</summary>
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
    /// Returns the monotonic time at which a record's own lease ends. It is at most one lease length from now, because
    /// the author's or this node's wall clock may be wrong.
    /// </summary>
    private static long ComputeOwnExpiryMs(Record record, long clockSkewMs, Instant now) => now.MonotonicMs +
        Math.Min(record.IssuedMs + record.TtlMs - now.UnixMs, record.TtlMs) + clockSkewMs;
}
