using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>Compares a file with a Git id in one pass, relying on no size or hash that a stranger has listed.</summary>
internal static class CommitFileProver
{
    private const long MaxInlineBytes = 64 << 10;

    /// <summary>Describes the file at a path below a folder; null unless it is the content that the id names.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static async Task<CommitFileMatch?> ProveAsync(
        string root, string path, string id, CancellationToken cancellation)
    {
        var fullPath = Path.Combine(root, path);
        if (DiskFiles.ReadStamp(fullPath) is not { Kind: FileKind.File, Bytes: var bytes }) return null;
        var expected = new CommitFileMatch(new ManifestFile(path, bytes, default, default), id, IsPointer: false);
        return bytes <= MaxInlineBytes ? Compare(fullPath, expected, cancellation)
            : await Task.Run(() => Compare(fullPath, expected, cancellation), cancellation);
    }

    private static CommitFileMatch? Compare(string fullPath, CommitFileMatch expected, CancellationToken cancellation)
    {
        var bytes = expected.File.Bytes;
        using var blob = bytes <= GitObject.MaxBlobBytes ? new CommitFileCheck(expected) : null;
        using var handle = FileHasher.Open(fullPath);
        var sha256 = FileHasher.Compute(handle, bytes, (block, _) => blob?.Append(block), cancellation);
        var isPointer = GitObject.ComputeId("blob", GitObject.CreateLfsPointer(sha256, bytes)) == expected.Id;
        return isPointer || blob?.Finish() == CommitFileStatus.Verified
            ? new CommitFileMatch(expected.File with { Sha256 = sha256 }, expected.Id, isPointer) : null;
    }
}
