using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>Compares a piece in memory with its BEP 52 hash.</summary>
public static class PieceHashCheck
{
    /// <summary>Whether these are the piece's bytes, without padding.</summary>
    public static bool IsIntact(Metainfo metainfo, int piece, ReadOnlySpan<byte> bytes) =>
        metainfo.GetPieceHashV2(piece) == ComputeHash(metainfo, piece, bytes);

    /// <summary>Whether these are the hashes of the piece's 16 KiB blocks.</summary>
    internal static bool HasLeaves(Metainfo metainfo, int piece, ReadOnlySpan<byte> leaves) =>
        metainfo.GetPieceHashV2(piece) == ComputeRoot(metainfo, piece, leaves);

    /// <summary>Computes the hash that these bytes would have as the given piece.</summary>
    internal static Hash256 ComputeHash(Metainfo metainfo, int piece, ReadOnlySpan<byte> bytes) =>
        ComputeRoot(metainfo, piece, MerkleTree.HashLeaves(bytes));

    /// <summary>Computes a torrent piece's hash from the hashes of its 16 KiB blocks (Merkle leaves).</summary>
    internal static Hash256 ComputeRoot(Metainfo metainfo, int piece, ReadOnlySpan<byte> leaves) =>
        metainfo.Files[metainfo.GetFileIndex(piece)].Pieces == 1
            ? MerkleTree.ComputeSmallFileRoot(leaves) : MerkleTree.ComputePieceHash(leaves, metainfo.PieceLength);
}
