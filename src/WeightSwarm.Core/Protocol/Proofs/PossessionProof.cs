using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Protocol.Proofs;

/// <summary>One block of a file (a Merkle leaf), with the hashes that link it to the file's Merkle root.</summary>
/// <param name="Block">The leaf's bytes: 16 KiB, or fewer at the end of a file.</param>
/// <param name="Uncles">BEP 52 uncle hashes, lowest first, up to the file's pieces root.</param>
public sealed record MerkleLeafProof(ReadOnlyMemory<byte> Block, ImmutableArray<Hash256> Uncles);

/// <summary>
/// Creates and checks proofs of possession. Each block and its Merkle path must hash to the file's Merkle root in the
/// manifest. Checking requires only the manifest and trusts nothing in the answer.
/// </summary>
public static class PossessionProof
{
    /// <summary>
    /// Creates the Merkle proof for one 16 KiB block of a file. <paramref name="piece"/> is the complete torrent piece
    /// that contains the block; see <see cref="Metainfo.GetPieceBytes"/> for its length. The metainfo must include the
    /// piece hashes (BEP 52 piece layers).
    /// </summary>
    public static MerkleLeafProof Prove(
        Metainfo metainfo, SliceMerkleLeafMap leafMap, MerkleLeafPosition position, ReadOnlyMemory<byte> piece)
    {
        var file = leafMap.GetFile(position.File);
        var perPiece = leafMap.PieceLength / PieceLength.LeafBytes;
        var (pieceInFile, leafInPiece) = ((int)(position.Leaf / perPiece), (int)(position.Leaf % perPiece));
        var block = piece.Slice(leafInPiece * PieceLength.LeafBytes, leafMap.GetLeafBytes(position));
        var row = MerkleTree.HashLeaves(piece.Span);
        if (file.Pieces <= 1)
            return new MerkleLeafProof(
                block, MerkleTree.BuildProof(row, leafInPiece, leafMap.GetTreeHeight(position.File), default));
        var pieceHeight = MerkleTree.GetPieceHeight(leafMap.PieceLength);
        var below = MerkleTree.BuildProof(row, leafInPiece, pieceHeight, default);
        var above = MerkleTree.BuildProof(
            metainfo.GetPieceLayer(file), pieceInFile, MerkleTree.GetHeight(file.Pieces),
            MerkleTree.ComputePadHash(pieceHeight));
        return new MerkleLeafProof(block, below.AddRange(above));
    }

    /// <summary>Returns null if every challenged block has a valid proof, in order, and otherwise the fault.</summary>
    public static string? FindFault(
        SliceMerkleLeafMap leafMap, IReadOnlyList<MerkleLeafPosition> drawn, IReadOnlyList<MerkleLeafProof> proofs)
    {
        if (drawn.Count == 0) return "the challenge covers no file data";
        if (proofs.Count != drawn.Count) return $"the answer has {proofs.Count} blocks, not {drawn.Count}";
        for (var i = 0; i < drawn.Count; i++)
            if (FindFault(leafMap, drawn[i], proofs[i]) is { } fault)
                return $"block {drawn[i].Leaf} of '{leafMap.GetFile(drawn[i].File).Path}' {fault}";
        return null;
    }

    private static string? FindFault(SliceMerkleLeafMap leafMap, MerkleLeafPosition position, MerkleLeafProof proof)
    {
        var bytes = leafMap.GetLeafBytes(position);
        if (proof.Block.Length != bytes) return $"has {proof.Block.Length} bytes, not {bytes}";
        // The file determines the height, so an inner node cannot be passed off as a leaf.
        var height = leafMap.GetTreeHeight(position.File);
        if (proof.Uncles.Length != height) return $"has {proof.Uncles.Length} hashes in its proof, not {height}";
        var leaf = MerkleTree.HashLeaf(proof.Block.Span);
        return MerkleTree.VerifyProof(leaf, position.Leaf, proof.Uncles, leafMap.GetFile(position.File).PiecesRoot)
            ? null : "does not match the file's hash";
    }
}
