using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Two identical files, of which <c>Redundant</c> is to be replaced with a hard link to <c>Kept</c>. <c>KeptBefore</c>
/// is the kept file's metadata from before they were compared.
/// </summary>
internal sealed record DuplicateFilePair(
    DeduplicationCandidateFile Redundant, DeduplicationCandidateFile Kept, FileMetadata KeptBefore);

/// <summary>
/// A model file in a donated folder that is eligible for deduplication; it may not exist on disk. <c>Index</c> is its
/// position in the file list of both the torrent and the manifest.
/// </summary>
internal readonly record struct DeduplicationCandidateFile(LocalReplica Replica, ReplicaFolder Folder, int Index)
{
    /// <summary>
    /// Minimum file size, so that one bad block in a common licence file cannot damage hundreds of models.
    /// </summary>
    public const long MinBytes = 64 << 10;

    /// <summary>The file's size, piece range and Merkle root. Files with equal size and root are identical.</summary>
    public MetainfoFileEntry Layout => Replica.Content.Metainfo.Files[Index];

    public ManifestFile ManifestEntry => Replica.Content.Manifest.Files[Index];

    public string Path => System.IO.Path.Combine(Folder.SaveFolder, Replica.Content.Metainfo.Name, Layout.Path);

    public IEnumerable<int> Slices => GetSlices(0, Layout.Bytes);

    /// <summary>Whether every slice with data in this file is held in <see cref="Folder"/>. Thread-safe.</summary>
    public bool IsHeld => Slices.All(Replica.Held.Contains) && Slices.All(IsAssignedHere);

    /// <summary>Whether a slice of the model is stored in, or would be fetched into, this file's folder.</summary>
    public bool IsAssignedHere(int slice) => Replica.GetFolder(slice) == Folder;

    /// <summary>
    /// Lists a model's files that can be deduplicated. Excludes the user's own files, which are never modified, and
    /// files that are split per slice.
    /// </summary>
    public static IEnumerable<DeduplicationCandidateFile> List(LocalReplica replica, ReplicaFolder folder) =>
        replica.InPlace || folder.Files.SlicePieces > 0 ? [] : Enumerable
            .Range(0, replica.Content.Metainfo.Files.Length)
            .Select(index => new DeduplicationCandidateFile(replica, folder, index))
            .Where(file => file.Layout.Bytes >= MinBytes);

    public static IEnumerable<DeduplicationCandidateFile> ListAll(LocalReplica replica) =>
        replica.Folders.SelectMany(folder => List(replica, folder));

    public static IEnumerable<DeduplicationCandidateFile> ListForSlice(LocalReplica replica, int slice) =>
        List(replica, replica.GetFolder(slice)).Where(file => file.Slices.Contains(slice));

    public IEnumerable<int> GetSlices(long offset, long bytes)
    {
        var (entry, first) = (Replica.Entry, Layout.FirstPiece);
        var from = entry.GetSliceIndex(first + (int)(offset / entry.PieceLength));
        var to = entry.GetSliceIndex(first + (int)((offset + bytes - 1) / entry.PieceLength));
        return Enumerable.Range(from, to - from + 1);
    }

    /// <summary>Returns the file's current metadata; null if it is missing, inaccessible or on a hung disk.</summary>
    public FileMetadata? Stat() => Folder.Disk.RunOr(null, ReadMetadata);

    /// <summary>As <see cref="Stat"/>, for a thread that may block.</summary>
    public FileMetadata? ReadMetadata()
    {
        try
        {
            return DiskFiles.ReadMetadata(Path) is { Kind: FileKind.File } file ? file : null;
        }
        catch (IOException)
        {
            // The next read of the file will detect and report the problem.
            return null;
        }
    }
}
