using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>One file of a revision.</summary>
/// <param name="Content">The model that contains it.</param>
/// <param name="Index">Its index in the manifest and the .torrent.</param>
/// <param name="GitId">The Git object id of the file, or of its LFS pointer.</param>
/// <param name="IsPointer">Whether the repository stores it in LFS, with a pointer that has its SHA-256 and
/// size.</param>
internal sealed record ServedFile(ModelContent Content, int Index, string GitId, bool IsPointer)
{
    // Up to this size, a raw request returns the file itself rather than its pointer.
    private const long MaxRawBytes = 1 << 20;

    public ManifestFile File => Content.Manifest.Files[Index];

    /// <summary>The file's piece range.</summary>
    public MetainfoFile Layout => Content.Metainfo.Files[Index];

    /// <summary>The ETag that clients cache it under. Matches Hugging Face's if the commit proof is known.</summary>
    public string Tag => IsPointer ? File.Sha256.ToString() : GitId;

    /// <summary>The LFS pointer that stands in for it in the repository.</summary>
    public byte[] Pointer => GitObject.CreateLfsPointer(File.Sha256, File.Bytes);

    /// <summary>Whether <c>raw</c> returns the pointer.</summary>
    public bool IsRawPointer => IsPointer && File.Bytes > MaxRawBytes;

    /// <summary>Creates a file for which no commit proof shows how the repository stores it.</summary>
    public static ServedFile CreateWithoutProof(ModelContent content, int index)
    {
        var file = content.Manifest.Files[index];
        var pointer = GitObject.CreateLfsPointer(file.Sha256, file.Bytes);
        return new ServedFile(content, index, GitObject.ComputeId("blob", pointer), IsPointer: true);
    }

    /// <summary>Returns the piece that contains a byte offset.</summary>
    public int GetPieceAt(long offset) => Layout.FirstPiece + (int)(offset / Content.Metainfo.PieceLength);

    /// <summary>Returns a piece's offset in the file.</summary>
    public long GetPieceOffset(int piece) => (piece - Layout.FirstPiece) * Content.Metainfo.PieceLength;
}
