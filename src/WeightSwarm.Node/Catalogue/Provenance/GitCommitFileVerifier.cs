using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// The result of comparing a model's local files with its Git commit: the number and total size of the matching files.
/// <c>Fault</c> names the first file that differs, and is empty if none does.
/// </summary>
public sealed record CommitComparisonResult(int Files, long Bytes, string Fault);

/// <summary>
/// Verifies local files against the Git object ids in a commit. Only small files need this: the commit references large
/// (Git LFS) files by their SHA-256.
/// </summary>
public static class GitCommitFileVerifier
{
    /// <summary>
    /// Compares the model's local files with the commit, stopping at the first mismatch. <paramref name="getPath"/>
    /// returns the path of a complete local file, or null. <paramref name="isHashed"/> means that the files have just
    /// been verified against the manifest's SHA-256.
    /// </summary>
    public static CommitComparisonResult Run(
        VerifiedCommit chain, Func<ManifestFile, string?> getPath, bool isHashed, CancellationToken cancellation)
    {
        var (files, bytes) = (0, 0L);
        foreach (var bound in chain.Files)
        {
            cancellation.ThrowIfCancellationRequested();
            if (bound.IsPointer && !isHashed || getPath(bound.File) is not { } path) continue;
            if (!bound.IsPointer)
            {
                if (ComputeObjectId(path, bound.File, isHashed) is not { } id) continue;
                if (id != bound.Id)
                    return new CommitComparisonResult(
                        files, bytes, $"'{bound.File.Path}' differs from the file in the commit");
            }
            (files, bytes) = (files + 1, bytes + bound.File.Bytes);
        }
        return new CommitComparisonResult(files, bytes, "");
    }

    /// <summary>
    /// Finds a file that is a Git LFS pointer. It matches its commit, since the commit stores the pointer, but it is
    /// not the file that the commit stands for.
    /// </summary>
    public static ManifestFile? FindLfsPointer(VerifiedCommit chain, Func<ManifestFile, string?> getPath) => chain.Files
        .Where(match => match is { IsPointer: false, File.Bytes: > 0 and <= GitObject.MaxLfsPointerBytes })
        .Select(match => match.File)
        .FirstOrDefault(file => getPath(file) is { } path && GitObject.IsLfsPointer(DiskFiles.ReadAllBytes(path)));

    /// <summary>Returns the git object id of a file, or null if the file is missing, incomplete or damaged.</summary>
    private static string? ComputeObjectId(string path, ManifestFile expected, bool isHashed)
    {
        // Empty files do not always exist on disk.
        if (expected.Bytes == 0) return GitObject.ComputeId("blob", []);
        try
        {
            return DiskFiles.Read(path, Compute, Disk.BackgroundSeconds);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return null;
        }

        string? Compute()
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (file.Length != expected.Bytes) return null;
            // Local corruption is no evidence against the commit.
            if (!isHashed && FileHasher.Compute(file.SafeFileHandle, expected.Bytes) != expected.Sha256) return null;
            return GitObject.ComputeBlobId(file, expected.Bytes);
        }
    }
}
