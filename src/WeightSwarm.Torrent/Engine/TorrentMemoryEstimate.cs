namespace WeightSwarm.Torrent.Engine;

/// <summary>Estimates, in bytes, the memory that libtorrent needs for a torrent.</summary>
internal static class TorrentMemoryEstimate
{
    private const int FixedBytes = 48 << 10, BytesPerFile = 400, BytesPerV1Piece = 40, BytesPerHybridPiece = 80;

    public static long ForTorrent(OnDiskMetainfo torrent, int pieces) => FixedBytes
        + (long)torrent.FilePieces.Count * BytesPerFile
        + (long)pieces * (torrent.Key == torrent.InfoHashV1 ? BytesPerV1Piece : BytesPerHybridPiece);
}
