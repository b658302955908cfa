using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>
/// Selects the Merkle leaves (16 KiB blocks) of a proof-of-possession challenge from its nonce, so that the prover
/// cannot predict them. Draw i is the first 64 bits of SHA-256(domain | nonce | model | model slice | i), scaled to the
/// number of leaves. Duplicates are redrawn.
/// </summary>
public static class ChallengeLeafSelector
{
    /// <summary>Maximum number of leaves in one challenge, which keeps the answer well below the frame limit.</summary>
    public const int MaxLeaves = 8;

    private const int MaxDraws = 1024;

    private static ReadOnlySpan<byte> Domain => "weightswarm/leaves/1\0"u8;
    private static ReadOnlySpan<byte> PartsDomain => "weightswarm/parts/1\0"u8;

    /// <summary>Selects <paramref name="count"/> distinct leaves, ascending, or all if the slice has fewer.</summary>
    public static ImmutableArray<MerkleLeafPosition> Select(
        SliceMerkleLeafMap leafMap, Nonce nonce, Hash256 model, int slice, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, MaxLeaves);
        var runs = leafMap.GetRuns(slice);
        var leaves = runs.Sum(run => run.Leaves);
        var drawn = new SortedSet<long>();
        for (var draw = 0; drawn.Count < Math.Min(count, leaves) && draw < MaxDraws; draw++)
            drawn.Add(nonce.Draw(Domain, model, slice, draw, leaves));
        return [.. drawn.Select(index => Locate(runs, index))];
    }

    /// <summary>
    /// Selects one leaf from the downloaded parts of a slice; null if they contain no file data. The choice is
    /// independent of <see cref="Select"/>, even for the same nonce.
    /// </summary>
    public static MerkleLeafPosition? SelectWithin(
        SliceMerkleLeafMap leafMap, Nonce nonce, Hash256 model, int slice, SliceProgressMap parts)
    {
        var runs = leafMap.GetRuns(slice, parts);
        if (runs.IsEmpty) return null;
        return Locate(runs, nonce.Draw(PartsDomain, model, slice, 0, runs.Sum(run => run.Leaves)));
    }

    private static MerkleLeafPosition Locate(ImmutableArray<MerkleLeafRange> runs, long index)
    {
        foreach (var run in runs)
        {
            if (index < run.Leaves) return new MerkleLeafPosition(run.File, run.FirstLeaf + index);
            index -= run.Leaves;
        }
        throw new ArgumentOutOfRangeException(nameof(index), index, "the Merkle leaf is beyond the end of the slice");
    }
}
