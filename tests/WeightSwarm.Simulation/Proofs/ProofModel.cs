using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Proofs;

/// <summary>An in-memory model whose file sizes lie around leaf and piece boundaries.</summary>
internal sealed class ProofModel
{
    private const int PiecesPerSlice = 3, PieceBytes = 4 * Leaf, Leaf = PieceLength.LeafBytes;

    private static readonly int[] _sizes =
        [1, Leaf, Leaf + 1, PieceBytes, PieceBytes + 1, 5 * PieceBytes + 3 * Leaf + 7, 100, 9 * PieceBytes];

    private readonly byte[][] _contents;

    public ProofModel(SplitMix64 random)
    {
        _contents = [.. _sizes.Select(size => new byte[size])];
        foreach (var content in _contents) random.Fill(content);
        HashedFile[] files = [.. _contents.Select((content, i) => Hash($"file-{i}", content))];
        var v1 = new byte[20 * _contents.Sum(c => (c.Length + PieceBytes - 1) / PieceBytes)];
        var result = MetainfoBuilder.Build("model", PieceBytes, files, v1, out _);
        Metainfo = result.Metainfo ?? throw new InvalidOperationException(result.Reason);
        Leaves = SliceMerkleLeafMap.Create(Metainfo, PiecesPerSlice);
    }

    public Metainfo Metainfo { get; }
    public SliceMerkleLeafMap Leaves { get; }
    public Hash256 Id => Metainfo.InfoHashV2;

    /// <summary>Returns the proof an honest holder sends for a leaf.</summary>
    public MerkleLeafProof Prove(MerkleLeafPosition position)
    {
        var file = Metainfo.Files[position.File];
        var piece = Leaves.GetPieceIndex(position);
        return PossessionProof.Prove(Metainfo, Leaves, position, _contents[position.File].AsMemory(
            (piece - file.FirstPiece) * PieceBytes, (int)Metainfo.GetPieceBytes(piece)));
    }

    private static HashedFile Hash(string path, byte[] content)
    {
        var row = HashLeaves(content);
        if (content.Length <= PieceBytes)
            return new HashedFile(path, content.Length, MerkleTree.ComputeSmallFileRoot(row), default);
        byte[] layer =
            [.. content.Chunk(PieceBytes)
                .SelectMany(p => MerkleTree.ComputePieceHash(HashLeaves(p), PieceBytes).ToArray())];
        return new HashedFile(path, content.Length, MerkleTree.ComputeLargeFileRoot(layer, PieceBytes), layer);
    }

    private static byte[] HashLeaves(byte[] bytes) =>
        [.. bytes.Chunk(Leaf).SelectMany(b => MerkleTree.HashLeaf(b).ToArray())];
}
