using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Holdings;

public sealed class VerifiedPieceBatchTests
{
    private readonly VerifiedPieceBatch _run = new(new PieceVerified("a", 5) { AdditionId = 1 });

    [Fact]
    public void ConsecutivePieces_AreAppended_UntilTheRunIsClosed()
    {
        Assert.True(_run.TryAppend(_run.First with { Piece = 6 }));
        Assert.Equal([5, 6], _run.Close());
        Assert.False(_run.TryAppend(_run.First with { Piece = 7 }));
    }

    [Theory]
    [InlineData("a", 1, 5)]
    [InlineData("a", 1, 7)]
    [InlineData("a", 2, 6)]
    [InlineData("b", 1, 6)]
    public void OtherPieces_AreNotAppended(string key, long addition, int piece)
    {
        Assert.False(_run.TryAppend(new PieceVerified(key, piece) { AdditionId = addition }));
        Assert.Equal([5], _run.Close());
    }
}
