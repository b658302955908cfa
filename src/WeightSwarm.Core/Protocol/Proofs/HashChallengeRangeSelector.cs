using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>
/// Selects the spans to hash for a <see cref="TimedAuditChallenge"/>. A span is 4 MiB at an unpredictable offset
/// derived from the nonce, large enough that downloading it takes longer than reading it. A slice no larger than all
/// spans together is hashed completely.
/// </summary>
public static class HashChallengeRangeSelector
{
    /// <summary>Maximum number of spans in one challenge.</summary>
    public const int MaxSpans = 16;

    /// <summary>Length of each byte range to hash, in 16 KiB Merkle leaves.</summary>
    public const int LeavesPerSpan = 256;

    /// <summary>
    /// Size of the smallest slice worth challenging, in 16 KiB Merkle leaves. Downloading a smaller one is almost as
    /// fast as reading it from disk.
    /// </summary>
    public const int MinLeaves = 2048;

    private static ReadOnlySpan<byte> Domain => "weightswarm/spans/1\0"u8;

    /// <summary>
    /// Returns the ranges of leaves to hash, in order. Each is within one file, and they may overlap.
    /// </summary>
    public static ImmutableArray<MerkleLeafRange> Select(
        SliceMerkleLeafMap leafMap, Nonce nonce, Hash256 model, int slice, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MaxSpans);
        var runs = leafMap.GetRuns(slice);
        var leaves = runs.Sum(run => run.Leaves);
        if (leaves <= (long)count * LeavesPerSpan) return runs;
        var drawn = ImmutableArray.CreateBuilder<MerkleLeafRange>();
        for (var span = 0; span < count; span++)
            Add(drawn, runs, nonce.Draw(Domain, model, slice, span, leaves - LeavesPerSpan + 1));
        return drawn.DrainToImmutable();
    }

    /// <summary>Returns the total size in bytes of the data in the given ranges of Merkle leaves.</summary>
    public static long CountBytes(SliceMerkleLeafMap leafMap, ImmutableArray<MerkleLeafRange> runs) => runs.Sum(
        run => (run.Leaves - 1) * PieceLength.LeafBytes
            + leafMap.GetLeafBytes(new MerkleLeafPosition(run.File, run.FirstLeaf + run.Leaves - 1)));

    private static void Add(
        ImmutableArray<MerkleLeafRange>.Builder drawn, ImmutableArray<MerkleLeafRange> runs, long from)
    {
        var left = (long)LeavesPerSpan;
        foreach (var run in runs)
        {
            if (from >= run.Leaves)
            {
                from -= run.Leaves;
                continue;
            }
            var taken = Math.Min(left, run.Leaves - from);
            drawn.Add(new MerkleLeafRange(run.File, run.FirstLeaf + from, taken));
            (left, from) = (left - taken, 0);
            if (left == 0) return;
        }
    }
}
