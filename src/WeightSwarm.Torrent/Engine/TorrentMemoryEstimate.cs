using System.Numerics;

namespace WeightSwarm.Torrent.Engine;

/// <summary>Estimates, in bytes, the memory that libtorrent needs for a torrent.</summary>
internal static class TorrentMemoryEstimate
{
    private const int FixedBytes = 48 << 10, BytesPerFile = 400, BytesPerV1Piece = 40, BytesPerHybridPiece = 80;
    private const int LeafBytes = 16 << 10, HashBytes = 32;

    public static long ForTorrent(OnDiskMetainfo torrent, int pieces) => FixedBytes
        + (long)torrent.FilePieces.Count * BytesPerFile
        + (long)pieces * (torrent.Key == torrent.InfoHashV1 ? BytesPerV1Piece : BytesPerHybridPiece);

    /// <summary>
    /// Returns the size of a file's full Merkle tree. libtorrent allocates it when the file's first piece arrives, and
    /// frees it only with the torrent.
    /// </summary>
    public static long ForTree(OnDiskMetainfo torrent, int file) => torrent.FilePieces[file] == 1 ? 0 : 2L * HashBytes
        * (long)BitOperations.RoundUpToPowerOf2((ulong)(torrent.FilePieces[file] * torrent.PieceLength / LeafBytes));
}
