using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>A local folder that may contain torrent pieces of a model, with the layout of its files.</summary>
internal sealed record LocalPieceSource(string Root, ModelDiskLayout Files)
{
    /// <summary>The donated folder or the user's folder whose disk has the files.</summary>
    public string Disk { get; init; } = Root;

    /// <summary>Reads a piece into a buffer of exactly its size; false if absent, damaged or unreadable.</summary>
    public bool TryRead(Metainfo metainfo, int piece, Span<byte> bytes)
    {
        var file = Files.GetFile(piece);
        var path = Path.Combine(Root, file.Path);
        try
        {
            if (FileChangeStamp.Read(path) is not { Kind: FileKind.File }) return false;
            using var stream = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 0);
            stream.Position = (piece - file.FirstPiece) * metainfo.PieceLength;
            stream.ReadExactly(bytes);
            return PieceHashCheck.IsIntact(metainfo, piece, bytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
