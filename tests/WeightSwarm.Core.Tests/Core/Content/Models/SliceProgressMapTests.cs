using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Tests.Core.Replication.Audits;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class SliceProgressMapTests
{
    private const ulong Seed = 20_261;

    private readonly AuditedModel _model = new();

    private static SliceProgressMap CreateMap(params int[] parts)
    {
        var pieces = new bool[SliceProgressMap.MaxParts];
        foreach (var part in parts) pieces[part] = true;
        return SliceProgressMap.FromPieces(pieces);
    }

    [Fact]
    public void FromPieces_FewPieces_UsesOnePartPerPiece()
    {
        Assert.Equal([0b0000_0101], SliceProgressMap.FromPieces([true, false, true]).ToArray());
        Assert.True(SliceProgressMap.FromPieces([false, false]).IsEmpty);
        Assert.Equal(1, SliceProgressMap.GetPiecesPerPart(1));
        Assert.Equal(1, SliceProgressMap.GetPiecesPerPart(SliceProgressMap.MaxParts));
        Assert.Equal(2, SliceProgressMap.GetPiecesPerPart(SliceProgressMap.MaxParts + 1));
    }

    [Fact]
    public void FromPieces_ManyPieces_IncludesOnlyCompleteParts()
    {
        var pieces = new bool[2 * SliceProgressMap.MaxParts + 3];
        pieces.AsSpan(0, 5).Fill(true);
        pieces[^1] = true;
        // Three pieces per part: 0 to 2 are complete, 3 to 5 are not. The last part has two pieces; one is present.
        Assert.Equal(CreateMap(0), SliceProgressMap.FromPieces(pieces));
        pieces[^2] = true;
        Assert.Equal(CreateMap(0, 683), SliceProgressMap.FromPieces(pieces));
    }

    [Fact]
    public void FromBitmap_TruncatesToMaxSize()
    {
        var oversized = new byte[SliceProgressMap.MaxBytes + 9];
        Array.Fill(oversized, (byte)0xFF);
        Assert.Equal(SliceProgressMap.MaxParts, SliceProgressMap.FromBitmap(oversized).Count);
        Assert.Equal(SliceProgressMap.MaxBytes, SliceProgressMap.FromBitmap(oversized).ToArray().Length);
        Assert.Equal([1], SliceProgressMap.FromBitmap([1, 0, 0]).ToArray());
        Assert.True(SliceProgressMap.FromBitmap(new byte[SliceProgressMap.MaxBytes]).IsEmpty);
        Assert.False(SliceProgressMap.FromBitmap([1]).Contains(SliceProgressMap.MaxParts + 4));
    }

    [Fact]
    public void UnionAndExcept_MatchSetOperations()
    {
        var random = new SplitMix64(Seed);
        for (var round = 0; round < 200; round++)
        {
            var (some, others) = (DrawParts(random), DrawParts(random));
            var (a, b) = (CreateMap([.. some]), CreateMap([.. others]));
            Assert.Equal(CreateMap([.. some.Except(others)]), a.Except(b));
            Assert.Equal(CreateMap([.. some.Union(others)]), a.Union(b));
            Assert.Equal(some.Count, a.Count);
        }
    }

    [Fact]
    public void SelectWithin_DrawsExactlyTheLeavesOfGivenParts()
    {
        var random = new SplitMix64(Seed);
        for (var slice = 0; slice < _model.Entry.Slices; slice++)
        {
            var (first, count) = _model.Entry.GetPieceRange(slice);
            for (var round = 0; round < 8; round++)
            {
                var pieces = Enumerable.Range(0, count).Select(_ => random.NextBelow(2) == 0).ToArray();
                var wanted = _model.GetLeaves(slice)
                    .Where(position => pieces[_model.ByManifest.GetPieceIndex(position) - first]).ToHashSet();
                var drawn = Enumerable.Range(0, 40 * Math.Max(1, wanted.Count))
                    .Select(_ => ChallengeLeafSelector.SelectWithin(
                    _model.ByManifest, new Nonce(random.Next()), _model.Entry.ModelId, slice,
                    SliceProgressMap.FromPieces(pieces)));
                Assert.Equal(wanted.Order(LeafPositionComparer.ByFile),
                    drawn.OfType<MerkleLeafPosition>().Distinct().Order(LeafPositionComparer.ByFile));
            }
        }
    }

    private static SortedSet<int> DrawParts(SplitMix64 random) =>
        [.. Enumerable.Range(0, (int)random.NextBelow(60))
            .Select(_ => (int)random.NextBelow(SliceProgressMap.MaxParts))];

    private sealed class LeafPositionComparer : IComparer<MerkleLeafPosition>
    {
        public static LeafPositionComparer ByFile { get; } = new();

        public int Compare(MerkleLeafPosition x, MerkleLeafPosition y) => (x.File, x.Leaf).CompareTo((y.File, y.Leaf));
    }
}
