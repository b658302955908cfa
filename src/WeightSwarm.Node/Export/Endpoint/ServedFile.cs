using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>One file of a revision.</summary>
/// <param name="Content">The model that it belongs to.</param>
/// <param name="Index">Its place in the manifest and in the .torrent.</param>
/// <param name="GitId">The id under which the repository has it, or its pointer.</param>
/// <param name="IsPointer">The repository keeps a text with its SHA-256 and size, and the file beside it.</param>
internal sealed record ServedFile(ModelContent Content, int Index, string GitId, bool IsPointer)
{
    // Below it, whoever asks for the text of a file wants to read it.
    private const long MaxText = 1 << 20;

    public ManifestFile File => Content.Manifest.Files[Index];

    /// <summary>Where its pieces are.</summary>
    public MetainfoFile Layout => Content.Metainfo.Files[Index];

    /// <summary>What tools keep it under: the same as the hub's, wherever the commit's proof is known.</summary>
    public string Tag => IsPointer ? File.Sha256.ToString() : GitId;

    /// <summary>The text that a repository has in its place.</summary>
    public byte[] Pointer => GitObject.PointerTo(File.Sha256, File.Bytes);

    /// <summary>Whether <c>raw</c> answers the pointer.</summary>
    public bool IsRawPointer => IsPointer && File.Bytes > MaxText;

    /// <summary>A file of which no proof says how its repository keeps it.</summary>
    public static ServedFile Unproven(ModelContent content, int index)
    {
        var file = content.Manifest.Files[index];
        var pointer = GitObject.PointerTo(file.Sha256, file.Bytes);
        return new ServedFile(content, index, GitObject.IdOf("blob", pointer), IsPointer: true);
    }

    /// <summary>The piece that a byte lies in.</summary>
    public int PieceAt(long offset) => Layout.FirstPiece + (int)(offset / Content.Metainfo.PieceLength);

    /// <summary>Where a piece begins in the file.</summary>
    public long StartOf(int piece) => (piece - Layout.FirstPiece) * Content.Metainfo.PieceLength;
}
