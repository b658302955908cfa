using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Reads unverified torrent pieces from one model folder, whether its files are sparse or split into slices of
/// <c>slicePieces</c> pieces (at least 1).
/// </summary>
public sealed class FolderPieceReader(Metainfo metainfo, string folder, int slicePieces) : IDisposable
{
    private readonly LocalPieceSource _files = new(
        Path.Combine(folder, metainfo.Name),
        ModelDiskLayout.CreateSplit(
            metainfo, slicePieces, file => Directory.Exists(Path.Combine(folder, metainfo.Name, file.Path))));

    // The last file stays open, because a survey of a disk asks about every piece.
    private (string? Path, int Slice) _position;
    private SafeFileHandle? _handle;
    private long _length;

    internal string Folder => folder;

    /// <summary>The first I/O error; null if there was none.</summary>
    internal string? Error { get; private set; }

    /// <summary>Opens a model folder. If it has one file per slice, infers the slice size from those files.</summary>
    internal static FolderPieceReader Open(Metainfo metainfo, string folder, RecoverableModel model) =>
        new(metainfo, folder, SliceSizeDetector.Detect(metainfo, folder, model) ?? metainfo.Pieces);

    /// <summary>Whether the file system has data in the piece's range. Reads none of it.</summary>
    internal bool HasData(int piece)
    {
        var (path, offset) = _files.Locate(piece);
        if (Seek(path, piece / slicePieces) is not { } handle) return false;
        var end = offset + metainfo.GetPieceBytes(piece);
        return end <= _length && SparseFiles.FindData(handle, offset) < end;
    }

    /// <summary>Fills a buffer of the piece's size; false if the piece is absent or unreadable.</summary>
    internal bool TryRead(int piece, Span<byte> buffer)
    {
        if (!HasData(piece)) return false;
        try
        {
            return LocalPieceSource.TryFill(_handle!, _files.Locate(piece).Offset, buffer);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Error ??= e.Message;
            return false;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _handle?.Dispose();

    private SafeFileHandle? Seek(string path, int slice)
    {
        if (_position == (path, slice)) return _handle;
        _handle?.Dispose();
        (_position, _handle) = ((path, slice), null);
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
