using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>The result of comparing local files with a commit.</summary>
/// <param name="Files">Number of files that match the commit.</param>
/// <param name="Bytes">Total size of those files.</param>
/// <param name="Fault">Names the first file that differs from the commit; empty if none does.</param>
internal sealed record CommitComparison(int Files, long Bytes, string Fault);

/// <summary>
/// Compares files for which a commit has no SHA-256 with their git object ids. These files are small, because large
/// ones are stored outside the repository and referenced by their SHA-256.
/// </summary>
internal static class CommitFileCheck
{
    /// <summary>Reads and compares every such file that is stored locally.</summary>
    /// <param name="chain">The commit, resolved to each file.</param>
    /// <param name="getPath">Returns the path of a complete local file, or null.</param>
    /// <param name="isHashed">Whether the files have just been verified against the manifest's SHA-256.</param>
    /// <param name="cancellation">Checked between files.</param>
    public static CommitComparison Run(
        CommitChain chain, Func<ManifestFile, string?> getPath, bool isHashed, CancellationToken cancellation)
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
                    return new CommitComparison(
                        files, bytes, $"'{bound.File.Path}' differs from the file in the commit");
            }
            (files, bytes) = (files + 1, bytes + bound.File.Bytes);
        }
        return new CommitComparison(files, bytes, "");
    }

    /// <summary>Returns the git object id of a file, or null if the file is missing, incomplete or damaged.</summary>
    private static string? ComputeObjectId(string path, ManifestFile expected, bool isHashed)
    {
        // Empty files do not always exist on disk.
        if (expected.Bytes == 0) return GitObject.ComputeId("blob", []);
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (file.Length != expected.Bytes) return null;
            // Local corruption is no evidence against the commit.
            if (!isHashed && FileHasher.Compute(file.SafeFileHandle, expected.Bytes) != expected.Sha256) return null;
            return GitObject.ComputeBlobId(file, expected.Bytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
