using System.Net;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Streaming;

namespace WeightSwarm.Tests.Node.Networking.Streaming;

/// <summary>Two holders pull the blocks of a model with four pieces of four blocks, and two pieces per slice.</summary>
public sealed class BlockQueueTests
{
    private const int BlockBytes = PeerWire.BlockBytes, PieceBytes = 4 * BlockBytes;

    private readonly FakeTimeProvider _time = new();
    private readonly byte[] _file = new byte[4 * PieceBytes], _written = new byte[4 * PieceBytes];
    private readonly PieceDownload[] _pieces;
    private readonly BlockQueue _queue;
    private readonly HolderPipeline _fast, _slow;

    public BlockQueueTests()
    {
        new Random(1).NextBytes(_file);
        var layer = Enumerable.Range(0, 4)
            .SelectMany(piece => MerkleTree.ComputePieceHash(GetLeaves(piece), PieceBytes).ToArray()).ToArray();
        var file = new HashedFile("w.bin", _file.Length, MerkleTree.ComputeLargeFileRoot(layer, PieceBytes), layer);
        var metainfo = MetainfoBuilder.Build("m", PieceBytes, [file], new byte[4 * 20], out _).Metainfo!;
        _pieces =
        [
            .. Enumerable.Range(0, 4).Select(piece => new PieceDownload(
                metainfo, piece, (at, block) => block.CopyTo(_written.AsSpan(piece * PieceBytes + at)), _time)),
        ];
        _queue = new BlockQueue(piecesPerSlice: 2, _time);
        NodeId[] nodes = [new(Hash256.Compute([1])), new(Hash256.Compute([2]))];
        _slow = _queue.SetHolders(0, nodes)[1];
        _fast = _queue.SetHolders(1, nodes[..1])[0];
    }

    [Fact]
    public void Visitors_TakeTurns_HoweverManyRequestsEachHas()
    {
        for (var piece = 0; piece < 3; piece++) Want(visitor: 1, piece);
        Want(visitor: 2, piece: 3);

        Assert.Equal([0, 3, 1, 3, 2, 3, 0, 3], Drain(_fast).Take(8));
        Assert.Equal(_file, _written);
    }

    [Fact]
    public void Holder_IsAskedOnlyForItsSlices_AndForRequestsThatAreStillRunning()
    {
        Want(visitor: 1, piece: 3);
        Want(visitor: 2, piece: 0).Dispose();

        Assert.Empty(_queue.Pull(_slow));
    }

    [Theory]
    [InlineData("overdue")]
    [InlineData("rejected")]
    [InlineData("disconnected")]
    public void Blocks_ThatOneHolderDoesNotSend_ComeFromAnother(string fault)
    {
        Want(visitor: 1, piece: 0);
        var stuck = _queue.Pull(_slow);
        Assert.Equal(2, Drain(_fast).Count);
        Assert.Equal(0, _pieces[0].CountReadable(2 * BlockBytes, 4));

        if (fault == "overdue") _time.Advance(TimeSpan.FromSeconds(1));
        else if (fault == "rejected") stuck.ForEach(request => Reject(_slow, request));
        else _queue.OnDisconnected(_slow, hasFailed: true);

        Assert.Equal(2, Drain(_fast).Count);
        if (fault == "overdue") stuck.ForEach(late => Answer(_slow, late, isCorrupt: true));
        AssertFirstPieceIsReadable();
    }

    [Fact]
    public void OldRequests_AreCancelled_SoThatANewVisitorGoesFirst()
    {
        Want(visitor: 1, piece: 0);
        _queue.Pull(_fast);
        _time.Advance(TimeSpan.FromSeconds(6));
        Want(visitor: 2, piece: 1);

        var cancelled = _queue.Pull(_fast);
        Assert.Equal([true, true], cancelled.Select(request => request.IsCancelled));
        cancelled.ForEach(request => Reject(_fast, request));

        Assert.Equal([1, 0], Drain(_fast).Take(2));
        AssertFirstPieceIsReadable();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Piece_WithOneHoldersCorruptBlocks_IsCompletedByTheOther(bool isFirstCorrupt)
    {
        Want(visitor: 1, piece: 0);

        for (var round = 0; round < 5; round++)
        {
            var (first, second) = (_queue.Pull(_fast), _queue.Pull(_slow));
            first.ForEach(request => Answer(_fast, request, isFirstCorrupt));
            second.ForEach(request => Answer(_slow, request, !isFirstCorrupt));
        }

        AssertFirstPieceIsReadable();
    }

    [Fact]
    public void Blocks_OfAnIncompletePiece_AreReadableOnlyIfTheyMatchProvenHashes()
    {
        var (demand, piece) = (Want(visitor: 1, piece: 0), _pieces[0]);
        demand.RequestLeaves();
        var requests = _queue.Pull(_slow);
        Assert.Empty(_queue.PullLeafRequests(_fast, 1));
        Answer(_slow, requests[0]);
        Answer(_slow, requests[1], isCorrupt: true);
        Assert.Equal([piece], _queue.PullLeafRequests(_fast, 1));

        byte[][] invalid = [[], [1], GetLeaves(1), [.. GetLeaves(0), .. GetLeaves(0)]];
        foreach (var leaves in invalid) piece.OfferLeaves(leaves);
        Assert.Equal(0, piece.CountReadable(0, 4));
        piece.OfferLeaves(GetLeaves(0));
        Assert.Empty(_queue.Pull(_slow));
        _queue.Pull(_fast).ForEach(request => Answer(_fast, request, isCorrupt: true));

        Assert.Equal(BlockBytes, piece.CountReadable(0, 4));
        Assert.False(demand.HasSource);
    }

    private PieceDemand Want(int visitor, int piece)
    {
        var demand = _queue.Add(new IPAddress(visitor));
        demand.Update([_pieces[piece]], 0);
        return demand;
    }

    /// <summary>Answers requests until there are none, and returns the piece of each.</summary>
    private List<int> Drain(HolderPipeline holder)
    {
        List<int> pieces = [];
        while (_queue.Pull(holder) is [_, ..] requests)
        {
            requests.ForEach(request => Answer(holder, request));
            pieces.AddRange(requests.Select(request => request.Block.Piece));
        }
        return pieces;
    }

    private void Answer(HolderPipeline holder, BlockRequest request, bool isCorrupt = false)
    {
        var data = _file.AsMemory(request.Block.Piece * PieceBytes + request.Block.Offset, BlockBytes);
        _queue.OnAnswer(holder, new(PeerMessageKind.Block, request.Block, isCorrupt ? new byte[BlockBytes] : data));
    }

    private void Reject(HolderPipeline holder, BlockRequest request) =>
        _queue.OnAnswer(holder, new(PeerMessageKind.Reject, request.Block, default));

    private byte[] GetLeaves(int piece) => MerkleTree.HashLeaves(_file.AsSpan(piece * PieceBytes, PieceBytes));

    private void AssertFirstPieceIsReadable()
    {
        Assert.Equal(PieceBytes, _pieces[0].CountReadable(0, 4));
        Assert.Equal(_file[..PieceBytes], _written[..PieceBytes]);
    }
}
