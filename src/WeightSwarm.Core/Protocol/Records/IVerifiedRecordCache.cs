namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// A cache of records whose format and signature are valid, keyed by the memory that holds their bytes. Many nodes in
/// one process can share it, so that each record is parsed and verified once. Each node still makes the checks that
/// depend on its own clock, network rules and stored records.
/// </summary>
public interface IVerifiedRecordCache
{
    /// <summary>
    /// Finds the verified record that was parsed from this same region of memory; null if there is none. Equal bytes at
    /// another location do not match.
    /// </summary>
    Record? Find(ReadOnlyMemory<byte> bytes);

    /// <summary>Caches a verified record.</summary>
    void Add(Record record);
}
