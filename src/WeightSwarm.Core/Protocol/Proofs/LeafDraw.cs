using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>
/// Selects the leaves of a challenge from its nonce, so that the challenger cannot choose them and the prover cannot
/// predict them. Draw i is the first 64 bits of SHA-256(domain | nonce | model | slice | i), scaled to the number of
/// leaves. Duplicates are redrawn.
/// </summary>
public static class LeafDraw
{
    /// <summary>Maximum leaves per challenge, which keeps the answer well below the frame limit.</summary>
    public const int Most = 8;

    private const int MaxLots = 1024;

    private static ReadOnlySpan<byte> Domain => "weightswarm/leaves/1\0"u8;
    private static ReadOnlySpan<byte> PartsDomain => "weightswarm/parts/1\0"u8;

    /// <summary>Selects <paramref name="count"/> distinct leaves, or all if there are fewer, in slice order.</summary>
    public static ImmutableArray<LeafPlace> Of(SliceLeaves layout, Nonce nonce, Hash256 model, int slice, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Most);
        var runs = layout.RunsOf(slice);
        var leaves = runs.Sum(run => run.Leaves);
        var drawn = new SortedSet<long>();
        for (var lot = 0; drawn.Count < Math.Min(count, leaves) && lot < MaxLots; lot++)
            drawn.Add((long)Math.BigMul(NonceLot.Of(Domain, nonce, model, slice, lot), (ulong)leaves, out _));
        return [.. drawn.Select(index => PlaceOf(runs, index))];
    }

    /// <summary>
    /// Selects one leaf within the given parts, using draw 0 of a separate domain; null if they have no leaves.
    /// </summary>
    public static LeafPlace? Within(SliceLeaves layout, Nonce nonce, Hash256 model, int slice, PartMap parts)
    {
        var runs = layout.RunsOf(slice, parts);
        if (runs.IsEmpty) return null;
        var lot = NonceLot.Of(PartsDomain, nonce, model, slice, 0);
        return PlaceOf(runs, (long)Math.BigMul(lot, (ulong)runs.Sum(run => run.Leaves), out _));
    }

    private static LeafPlace PlaceOf(ImmutableArray<LeafRun> runs, long index)
    {
        foreach (var run in runs)
        {
            if (index < run.Leaves) return new LeafPlace(run.File, run.FirstLeaf + index);
            index -= run.Leaves;
        }
        throw new ArgumentOutOfRangeException(nameof(index), index, "the leaf index is beyond the end of the slice");
    }
}
