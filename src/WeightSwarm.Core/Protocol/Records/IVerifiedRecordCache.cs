namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// A cache of records whose format and signature are valid, keyed by the memory that holds their bytes. It lets many
/// cores in one process parse and verify each record once. Each core still makes the checks that depend on its own
/// clock, charter and record set.
/// </summary>
public interface IVerifiedRecordCache
{
    /// <summary>Finds the record already verified for this exact memory; null if there is none.</summary>
    Record? Find(ReadOnlyMemory<byte> bytes);

    /// <summary>Caches a verified record.</summary>
    void Add(Record record);
}
