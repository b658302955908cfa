namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Selects the network rules and catalogue entries that must be re-signed before they expire.</summary>
public static class ExpiringCatalogueRecordSelector
{
    /// <summary>
    /// The number of records to re-sign at a time, so that a large catalogue stays within rate limits.
    /// </summary>
    public const int BatchSize = 128;

    /// <summary>
    /// Selects the next batch of one author's records to re-sign, in signing order; see <see cref="IsDue"/>.
    /// <paramref name="unixMs"/> must come from a clock that peers agree with.
    /// </summary>
    public static IReadOnlyList<Record> SelectDue(IReadOnlyList<Record> records, long unixMs, long clockSkewMs)
    {
        bool IsDue(Record record) => ExpiringCatalogueRecordSelector.IsDue(record, unixMs, clockSkewMs);

        if (!records.Any(IsDue)) return [];
        List<Record> due = [.. records.Where(r => r.Kind != RecordKind.Entry && IsDue(r)).Take(BatchSize)];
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
    /// Whether network rules or a catalogue entry must be re-signed, because half of the record's lifetime has passed
    /// or it is dated in the future. Version 0.1 daemons drop expired records, and all peers reject future ones.
    /// </summary>
    public static bool IsDue(Record record, long unixMs, long clockSkewMs)
    {
        // Every daemon that receives commit records keeps them.
        var isExpiring = record.Kind != RecordKind.Commit && record.IssuedMs + record.TtlMs / 2 <= unixMs;
        return record.IsPermanent && (isExpiring || record.IsDatedAfter(unixMs + clockSkewMs));
    }
}
