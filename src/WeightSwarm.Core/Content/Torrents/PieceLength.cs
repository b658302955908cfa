namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// Chooses the piece length of a new torrent. The rule must never change: it affects the info-hash, and everyone who
/// adds the same files must get the same torrent.
/// </summary>
public static class PieceLength
{
    /// <summary>The BEP 52 leaf size and minimum piece length, 16 KiB.</summary>
    public const int LeafBytes = 1 << 14;
    /// <summary>Maximum piece length accepted in metainfo, in bytes.</summary>
    public const long Max = 1L << 27;

    private const long TargetMaxPieces = 98_304, HugeModelPieces = 192_000;

    /// <summary>
    /// Returns the smallest power of two from 1 MiB to 16 MiB that gives at most 98,304 pieces. If none does, returns
    /// 16 MiB, or 32 MiB when 16 MiB would give more than 192,000 pieces. <paramref name="totalBytes"/> excludes
    /// padding.
    /// </summary>
    public static long Choose(long totalBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(totalBytes);
        var length = 1L << 20;
        while (length < 1L << 24 && CountPieces(totalBytes, length) > TargetMaxPieces) length <<= 1;
        return CountPieces(totalBytes, length) > HugeModelPieces ? 1L << 25 : length;
    }

    /// <summary>Whether the length is a power of two from 16 KiB to <see cref="Max"/>.</summary>
    public static bool IsValid(long length) =>
        length is >= LeafBytes and <= Max && (length & (length - 1)) == 0;

    /// <summary>Returns the number of pieces needed for the given size, rounded up.</summary>
    public static long CountPieces(long bytes, long pieceLength) =>
        bytes / pieceLength + (bytes % pieceLength == 0 ? 0 : 1);
}
