namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Selects the network rules and catalogue entries that must be re-signed before they expire.</summary>
public static class CatalogueLeaseRenewal
{
    /// <summary>Records renewed per round, so that a large catalogue stays within the peers' rate limits.</summary>
    public const int BatchSize = 128;

    /// <summary>
    /// Returns one author's records that must be re-signed now, in signing order. A record is due halfway through its
    /// validity period, because version 0.1 daemons drop expired records. It is also due if it is dated in the future,
    /// because peers reject it. <paramref name="unixMs"/> is the time as confirmed by peers.
    /// </summary>
    public static IReadOnlyList<Record> SelectDue(IReadOnlyList<Record> records, long unixMs, long clockSkewMs)
    {
        bool IsDue(Record record) => CatalogueLeaseRenewal.IsDue(record, unixMs, clockSkewMs);

        if (!records.Any(IsDue)) return [];
        List<Record> due = [.. records.Where(r => r.Kind == RecordKind.Charter && IsDue(r))];
        // A 0.1 daemon treats the revision signed last as `main`, so renew a model's later revisions too.
        var models = records.Where(r => r.Kind == RecordKind.Entry)
            .OrderBy(r => CatalogueEntryCodec.ReadDates(r).AddedMs).ThenBy(r => r.Seq)
            .GroupBy(r => r.GetBody(V1.Entry.Parser).Model, StringComparer.OrdinalIgnoreCase);
        foreach (var revisions in models)
        {
            if (due.Count >= BatchSize) break;
            due.AddRange(revisions.SkipWhile(r => !IsDue(r)));
        }
        return due;
    }

    /// <summary>
    /// Whether a record of network rules or a catalogue entry must be signed again. True if half of its validity period
    /// has passed, or if it is dated in the future.
    /// </summary>
    public static bool IsDue(Record record, long unixMs, long clockSkewMs) => record.IsPermanent &&
        (record.IssuedMs + record.TtlMs / 2 <= unixMs || record.IsDatedAfter(unixMs + clockSkewMs));
}
