using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>A local folder that may contain torrent pieces of a model, with the layout of its files.</summary>
public sealed record LocalPieceSource(string Root, ModelDiskLayout Files)
{
    /// <summary>The donated folder or the user's folder whose disk has the files.</summary>
    public Disk Disk { get => field ?? Disk.Of(Root); init; }

    /// <summary>Returns the absolute path of a piece's file, and the piece's byte offset in it.</summary>
    public (string Path, long Offset) Locate(int piece)
    {
        var file = Files.GetFile(piece);
        return (Path.Combine(Root, file.Path), Files.GetOffset(file, piece));
    }

    /// <summary>Reads unverified bytes from a piece's file, at an offset from the start of the piece.</summary>
    /// <exception cref="IOException">The file is missing, truncated or unreadable.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    internal void Read(int piece, long offset, Memory<byte> bytes)
    {
        var (path, start) = Locate(piece);
        DiskFiles.Use(path, FileMode.Open, FileAccess.Read, file =>
        {
            if (!TryFill(file, start + offset, bytes.Span))
                throw new EndOfStreamException($"{path} ends at {RandomAccess.GetLength(file)}");
        });
    }

    /// <summary>Reads a piece into a buffer of exactly its size; false if absent, damaged or unreadable.</summary>
    public bool TryRead(Metainfo metainfo, int piece, Memory<byte> bytes) =>
        TryReadUnverified(piece, bytes) && PieceHashCheck.IsIntact(metainfo, piece, bytes.Span);

    /// <summary>Reads a piece into a buffer of exactly its size; false if absent or unreadable.</summary>
    internal bool TryReadUnverified(int piece, Memory<byte> bytes)
    {
        try
        {
            if (DiskFiles.ReadStamp(Locate(piece).Path) is not { Kind: FileKind.File }) return false;
            Read(piece, offset: 0, bytes);
            return true;
        }
        catch (Exception e) when (Disk.IsError(e) && Disk.Classify(e) != DiskError.NotResponding)
        {
            return false;
        }
    }

    /// <summary>Fills a buffer from an open file; false if the file ends first.</summary>
    public static bool TryFill(SafeFileHandle file, long offset, Span<byte> bytes)
    {
        var done = 0;
        while (done < bytes.Length && RandomAccess.Read(file, bytes[done..], offset + done) is > 0 and var read)
            done += read;
        return done == bytes.Length;
    }
}
