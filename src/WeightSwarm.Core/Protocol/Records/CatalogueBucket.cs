using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Divides the catalogue of a large network into buckets, so that a node does not need the records of every model.
/// These are pure functions, identical on every node; see docs/spec/protocol-buckets.md.
/// </summary>
internal static class CatalogueBucket
{
    /// <summary>Maximum number of bits in a bucket number, which allows 1,024 buckets.</summary>
    public const int MaxBits = 10;

    public const int MaxPerNode = 64;

    /// <summary>The bucket number of records that belong to no bucket, which every node stores.</summary>
    public const int None = -1;

    private const ulong AssignmentSeed = 0x6475_7479_2D2D_7631;

    /// <summary>Returns a model's bucket: the top <paramref name="bits"/> (1 to 10) bits of its id's hash.</summary>
    public static int Compute(Hash256 model, int bits = MaxBits)
    {
        Span<byte> id = stackalloc byte[Hash256.Size];
        model.CopyTo(id);
        return Compute(id, bits);
    }

    /// <summary>Returns the bucket of a record's model, or <see cref="None"/> if all nodes keep the record.</summary>
    public static int Compute(Record record, int bits) =>
        record.Kind is RecordKind.Holding or RecordKind.Claim or RecordKind.ReleaseIntent &&
        record.Subject.Length >= Hash256.Size ? Compute(record.Subject[..Hash256.Size], bits) : None;

    /// <summary>
    /// Returns the one bucket that a node must always subscribe to: the first with the lowest
    /// <see cref="Score(NodeId, int)"/>. This gives subscribers even to buckets whose models nobody stores.
    /// </summary>
    public static int GetAssigned(NodeId node, int bits = MaxBits)
    {
        var digest = SplitMix64.Absorb(AssignmentSeed, node.Hash);
        var (best, assigned) = (ulong.MaxValue, 0);
        for (var bucket = 0; bucket < 1 << bits; bucket++)
            if (Score(digest, bucket) is var score && score < best) (best, assigned) = (score, bucket);
        return assigned;
    }

    /// <summary>Returns the hash score that ranks a node for a bucket; lower is preferred.</summary>
    public static ulong Score(NodeId node, int bucket) => Score(SplitMix64.Absorb(AssignmentSeed, node.Hash), bucket);

    /// <summary>Whether a node record's list of buckets is strictly ascending and within the limits.</summary>
    public static bool IsValidList(IReadOnlyList<uint> buckets)
    {
        if (buckets.Count > MaxPerNode) return false;
        for (var i = 0; i < buckets.Count; i++)
            if (buckets[i] >= 1 << MaxBits || (i > 0 && buckets[i] <= buckets[i - 1]))
                return false;
        return true;
    }

    private static ulong Score(ulong digest, int bucket) =>
        SplitMix64.Mix(SplitMix64.Mix(digest ^ (ulong)bucket) + digest);

    private static int Compute(ReadOnlySpan<byte> model, int bits) =>
        (int)(Hash256.Compute(model).Prefix >> (64 - bits));
}
