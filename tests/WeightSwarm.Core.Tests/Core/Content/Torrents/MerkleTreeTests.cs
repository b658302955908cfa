using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Tests.Core.Content.Torrents;

public sealed class MerkleTreeTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(8)]
    [InlineData(9)]
    public void ComputeRoot_MatchesFullPaddedTree(int count)
    {
        var row = CreateRow(count);
        var full = row.Concat(Enumerable.Repeat(new byte[32], 32 - count)).ToArray();
        while (full.Length > 1) full = [.. full.Chunk(2).Select(p => Hash256.Compute([.. p[0], .. p[1]]).ToArray())];
        Assert.Equal(new Hash256(full[0]), MerkleTree.ComputeRoot(Flatten(row), 5, default));
    }

    [Fact]
    public void ComputePadHash_IsRootOfZeroLeaves()
    {
        for (var height = 0; height < 6; height++)
            Assert.Equal(
                MerkleTree.ComputeRoot(new byte[32 << height], height, default), MerkleTree.ComputePadHash(height));
    }

    [Theory]
    [InlineData(0, 3)]
    [InlineData(33, 3)]
    [InlineData(32 * 9, 3)]
    public void ComputeRoot_RowThatDoesNotFit_Throws(int bytes, int height) =>
        Assert.Throws<ArgumentException>(() => MerkleTree.ComputeRoot(new byte[bytes], height, default));

    [Fact]
    public void ComputeLargeFileRoot_FromPieceLayer_EqualsRootOverLeaves()
    {
        // Three pieces of four leaves, the last with only two: the layer is padded with hashes of empty pieces.
        var leaves = CreateRow(10);
        var layer = leaves.Chunk(4).SelectMany(p => MerkleTree.ComputePieceHash(Flatten(p), 4 << 14).ToArray())
            .ToArray();
        Assert.Equal(
            MerkleTree.ComputeRoot(Flatten(leaves), 4, default), MerkleTree.ComputeLargeFileRoot(layer, 4 << 14));
    }

    [Fact]
    public void Proof_AtEveryIndex_VerifiesUnlessAltered()
    {
        for (var count = 1; count <= 17; count++)
        {
            var row = CreateRow(count);
            var height = MerkleTree.GetHeight(count) + 1;
            var root = MerkleTree.ComputeRoot(Flatten(row), height, default);
            for (var index = 0; index < count; index++)
            {
                var hash = new Hash256(row[index]);
                var proof = MerkleTree.BuildProof(Flatten(row), index, height, default);
                Assert.Equal(height, proof.Length);
                Assert.True(MerkleTree.VerifyProof(hash, index, proof, root));
                Assert.False(MerkleTree.VerifyProof(Hash256.Compute([99]), index, proof, root));
                Assert.False(MerkleTree.VerifyProof(hash, index ^ 1, proof, root));
                Assert.False(MerkleTree.VerifyProof(hash, index + (1L << height), proof, root));
                Assert.False(MerkleTree.VerifyProof(hash, -1, proof, root));
                Assert.False(MerkleTree.VerifyProof(hash, index, proof[..^1], root));
                Assert.False(MerkleTree.VerifyProof(hash, index, proof.SetItem(height - 1, hash), root));
            }
        }
    }

    [Fact]
    public void Proof_InPieceLayer_PadsWithEmptyPieceHash()
    {
        var layer = Flatten(CreateRow(5));
        var pad = MerkleTree.ComputePadHash(3);
        var root = MerkleTree.ComputeLargeFileRoot(layer, 8 << 14);
        for (var piece = 0; piece < 5; piece++)
        {
            var proof = MerkleTree.BuildProof(layer, piece, 3, pad);
            Assert.True(MerkleTree.VerifyProof(new Hash256(layer.AsSpan(piece * 32, 32)), piece, proof, root));
        }
    }

    private static byte[][] CreateRow(int count) =>
        [.. Enumerable.Range(1, count).Select(i => Hash256.Compute([(byte)i]).ToArray())];

    private static byte[] Flatten(byte[][] row) => [.. row.SelectMany(hash => hash)];
}
