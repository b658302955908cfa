using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Reads unverified torrent pieces from one model folder, whether its files are sparse or split into slices of
/// <c>slicePieces</c> pieces (at least 1).
/// </summary>
internal sealed class FolderPieceReader(Metainfo metainfo, string folder, int slicePieces) : IDisposable
{
    private (MetainfoFileEntry? File, int Slice) _position;
    private SafeFileHandle? _handle;
    private int _firstPiece;
    private long _length;

    public string Folder => folder;

    /// <summary>The first I/O error; null if there was none.</summary>
    public string? Error { get; private set; }

    /// <summary>Opens a model folder. If it has one file per slice, infers the slice size from those files.</summary>
    public static FolderPieceReader Open(Metainfo metainfo, string folder, RecoverableModel model) =>
        new(metainfo, folder, SliceSizeDetector.Detect(metainfo, folder, model) ?? metainfo.Pieces);

    /// <summary>Whether the file system has data in the piece's range. Reads none of it.</summary>
    public bool HasData(int piece)
    {
        if (Seek(piece) is not { } handle) return false;
        var end = GetOffset(piece) + metainfo.GetPieceBytes(piece);
        return end <= _length && SparseFiles.FindData(handle, GetOffset(piece)) < end;
    }

    /// <summary>Fills a buffer of the piece's size; false if the piece is absent or unreadable.</summary>
    public bool TryRead(int piece, Span<byte> buffer)
    {
        if (!HasData(piece)) return false;
        try
        {
            for (var done = 0; done < buffer.Length;)
            {
                var read = RandomAccess.Read(_handle!, buffer[done..], GetOffset(piece) + done);
                if (read == 0) return false;
                done += read;
            }
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Error ??= e.Message;
            return false;
        }
    }

    public void Dispose() => _handle?.Dispose();

    private long GetOffset(int piece) => (piece - _firstPiece) * metainfo.PieceLength;

    private SafeFileHandle? Seek(int piece)
    {
        var (file, slice) = (metainfo.Files[metainfo.GetFileIndex(piece)], piece / slicePieces);
        if (_position == (file, slice)) return _handle;
        _handle?.Dispose();
        (_position, _handle, _firstPiece) = ((file, slice), null, file.FirstPiece);
        var path = Path.Combine(folder, metainfo.Name, file.Path);
        if (Directory.Exists(path))
        {
            path = string.Create(CultureInfo.InvariantCulture, $"{path}/slice-{slice:D5}");
            _firstPiece = Math.Max(file.FirstPiece, slice * slicePieces);
        }
        try
        {
            var stamp = LinuxFileSyscalls.Stat(path, followLinks: true, out var error);
            if (stamp is { Kind: FileKind.File } found) (_handle, _length) = (FileHasher.Open(path), found.Bytes);
            else if (stamp is null && error != LinuxFileSyscalls.NotFound)
                Error ??= $"{path}: {LinuxFileSyscalls.Describe(error)}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Error ??= e.Message;
        }
        return _handle;
    }
}
