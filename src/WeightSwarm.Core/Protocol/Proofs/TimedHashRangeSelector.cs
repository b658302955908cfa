using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>
/// Selects the 4 MiB byte ranges (spans) that a timed challenge hashes, at unpredictable offsets derived from the
/// nonce. A model slice no larger than all spans together is hashed completely. The spans are large enough that
/// downloading them takes longer than reading them.
/// </summary>
public static class TimedHashRangeSelector
{
    /// <summary>Maximum number of 4 MiB ranges that a node must hash for one timed challenge.</summary>
    public const int MaxSpans = 16;

    /// <summary>Length of each range that a timed challenge hashes, in 16 KiB blocks (Merkle leaves).</summary>
    public const int LeavesPerSpan = 256;

    /// <summary>
    /// Minimum size of a model slice, in 16 KiB blocks, for a challenge that times how fast a node hashes it. A node
    /// that lacks a smaller slice could download it almost as fast as read it from disk.
    /// </summary>
    public const int MinLeaves = 2048;

    private static ReadOnlySpan<byte> Domain => "weightswarm/spans/1\0"u8;

    /// <summary>
    /// Returns the ranges of 16 KiB blocks (Merkle leaves) that the challenged node must hash, in order. Each range is
    /// within one file, and ranges may overlap.
    /// </summary>
    public static ImmutableArray<MerkleLeafRange> Select(
        SliceMerkleLeafMap layout, Nonce nonce, Hash256 model, int slice, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MaxSpans);
        var runs = layout.GetRuns(slice);
        var leaves = runs.Sum(run => run.Leaves);
        if (leaves <= (long)count * LeavesPerSpan) return runs;
        var drawn = ImmutableArray.CreateBuilder<MerkleLeafRange>();
        for (var span = 0; span < count; span++)
        {
            var places = (ulong)(leaves - LeavesPerSpan + 1);
            Add(drawn, runs,
                (long)Math.BigMul(NonceDerivedRandom.Compute(Domain, nonce, model, slice, span), places, out _));
        }
        return drawn.DrainToImmutable();
    }

    /// <summary>Returns the total size in bytes of the data in the given ranges of Merkle leaves.</summary>
    public static long CountBytes(SliceMerkleLeafMap layout, ImmutableArray<MerkleLeafRange> runs) => runs.Sum(
        run => (run.Leaves - 1) * PieceLength.LeafBytes
            + layout.GetLeafBytes(new MerkleLeafPosition(run.File, run.FirstLeaf + run.Leaves - 1)));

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
