namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Selects the permanent records that their author must sign again.</summary>
public static class ExpiringCatalogueRecordSelector
{
    /// <summary>
    /// The number of records to re-sign at a time, so that a large catalogue stays within rate limits.
    /// </summary>
    public const int BatchSize = 128;

    /// <summary>
    /// Whether a permanent record is dated in the future, so that peers reject it, or is the network rules after half
    /// of their lifetime, whose renewal shows a newcomer that the founder is still there. <paramref name="unixMs"/>
    /// must come from a clock that peers agree with.
    /// </summary>
    public static bool IsDue(Record record, long unixMs, long clockSkewMs) =>
        (record.IsPermanent && record.IsDatedAfter(unixMs + clockSkewMs))
        || (record.Kind == RecordKind.Charter && record.IssuedMs + record.TtlMs / 2 <= unixMs);
}
