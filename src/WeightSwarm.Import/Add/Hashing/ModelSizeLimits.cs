using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add.Hashing;

/// <summary>Checks from names and sizes alone that a set of files fits in one torrent.</summary>
internal static class ModelSizeLimits
{
    /// <summary>
    /// Checks the number of pieces and the size of the .torrent. <paramref name="subject"/> begins the error message,
    /// and <paramref name="remedy"/> ends it.
    /// </summary>
    /// <exception cref="CommandException">A limit is exceeded.</exception>
    public static void Check(string subject, IReadOnlyCollection<(string Path, long Bytes)> files, string remedy)
    {
        var total = files.Sum(file => file.Bytes);
        var length = PieceLength.Choose(total);
        if (files.Sum(file => PieceLength.CountPieces(file.Bytes, length)) is > Metainfo.MaxPieces and var pieces)
            throw new CommandException(
                ErrorCode.Unsuitable,
                $"{subject} is too large: its {ByteSize.Format(total)} need {pieces} pieces, and the limit is " +
                $"{Metainfo.MaxPieces} ({ByteSize.Format(Metainfo.MaxPieces * length)}); {remedy}");
        if (files.Sum(file => EstimateMetainfoBytes(file, length)) is > Metainfo.MaxBytes and var bytes)
            throw new CommandException(
                ErrorCode.Unsuitable,
                $"{subject} has {files.Count} files, so its .torrent would be about {bytes} bytes; the limit is " +
                $"{Metainfo.MaxBytes}; {remedy}");
    }

    /// <exception cref="CommandException">A limit is exceeded.</exception>
    public static void Check(FolderScanResult scan) => Check(
        $"'{scan.Root}'", [.. scan.Files.Select(file => (file.Path, file.Bytes))],
        "split the model, or pack small files into an archive");

    /// <summary>
    /// Estimates a file's share of the .torrent in bytes. It appears in both the v1 and the v2 file list, and adds a
    /// padding entry. The manifest needs no estimate: it has the same size limit and is always smaller.
    /// </summary>
    private static long EstimateMetainfoBytes((string Path, long Bytes) file, long pieceLength)
    {
        var pieces = PieceLength.CountPieces(file.Bytes, pieceLength);
        return 165 + 2L * Encoding.UTF8.GetByteCount(file.Path) + pieces * Sha1.Size
            + (pieces > 1 ? 45 + pieces * Hash256.Size : 0);
    }
}
