using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Export.Endpoint;

/// <summary>A file of a model revision, as served by the Hugging Face-compatible endpoint.</summary>
/// <param name="Content">The model that contains it.</param>
/// <param name="Index">Its index in the manifest and the .torrent; -1 if it is attached.</param>
/// <param name="Commit">The commit of that model that lists it.</param>
/// <param name="Expected">What the commit proof says it must be; null without a proof.</param>
public sealed record ServedModelFile(ModelContent Content, int Index, ModelCommit Commit, CommitFileMatch? Expected)
{
    // Up to this size, a raw request returns the file itself rather than its pointer.
    private const long MaxRawBytes = 1 << 20;

    /// <summary>The file's path, size and hashes.</summary>
    public ManifestFile File => Attached?.File ?? Content.Manifest.Files[Index];

    /// <summary>
    /// Whether it is presented as a Git LFS file. So is every file whose blob id is unknown, because a pointer's id can
    /// be computed from the SHA-256 and size.
    /// </summary>
    internal bool IsPointer => Expected is not { IsPointer: false, Fault: "" };

    /// <summary>The Git object id of the file, or of its LFS pointer.</summary>
    internal string GitId => Expected is { Fault: "" } ? Expected.Id : GitObject.ComputeId("blob", Pointer);

    /// <summary>Null if the file is in the torrent.</summary>
    internal ServedAttachedFile? Attached { get; init; }

    /// <summary>The file's entry in the .torrent, which gives its range of pieces.</summary>
    internal MetainfoFileEntry Layout => Content.Metainfo.Files[Index];

    /// <summary>The file's HTTP ETag. It equals Hugging Face's if this node has the model's commit proof.</summary>
    public string Tag => IsPointer ? File.Sha256.ToString() : GitId;

    /// <summary>The content of the Git LFS pointer that represents this file in the repository.</summary>
    internal byte[] Pointer => GitObject.CreateLfsPointer(File.Sha256, File.Bytes);

    /// <summary>Whether Hugging Face's <c>raw</c> route returns the Git LFS pointer instead of the content.</summary>
    internal bool IsRawPointer => IsPointer && File.Bytes > MaxRawBytes;

    internal int GetPieceAt(long offset) => Layout.FirstPiece + (int)(offset / Content.Metainfo.PieceLength);

    /// <summary>Returns a piece's offset in the file.</summary>
    internal long GetPieceOffset(int piece) => (piece - Layout.FirstPiece) * Content.Metainfo.PieceLength;
}
