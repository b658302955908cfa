using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>The result of comparing local files with a commit.</summary>
/// <param name="Files">Number of files that match the commit.</param>
/// <param name="Bytes">Total size of those files.</param>
/// <param name="Fault">Names the first file that differs from the commit; empty if none does.</param>
internal sealed record BytesCompared(int Files, long Bytes, string Fault);

/// <summary>
/// Compares files for which a commit has no SHA-256 with their git object ids. These files are small, because large
/// ones are stored outside the repository and referenced by their SHA-256.
/// </summary>
internal static class BytesCheck
{
    /// <summary>Reads and compares every such file that is stored locally.</summary>
    /// <param name="chain">The commit, resolved to each file.</param>
    /// <param name="pathOf">Returns the path of a complete local file, or null.</param>
    /// <param name="isHashed">Whether the files have just been verified against the manifest's SHA-256.</param>
    /// <param name="cancellation">Checked between files.</param>
    public static BytesCompared Run(
        CommitChain chain, Func<ManifestFile, string?> pathOf, bool isHashed, CancellationToken cancellation)
    {
        var (files, bytes) = (0, 0L);
        foreach (var bound in chain.Files)
        {
            cancellation.ThrowIfCancellationRequested();
            if (bound.IsPointer && !isHashed || pathOf(bound.File) is not { } path) continue;
            if (!bound.IsPointer)
            {
                if (Read(path, bound.File, isHashed) is not { } id) continue;
                if (id != bound.Id)
                    return new BytesCompared(files, bytes, $"'{bound.File.Path}' differs from the file in the commit");
            }
            (files, bytes) = (files + 1, bytes + bound.File.Bytes);
        }
        return new BytesCompared(files, bytes, "");
    }

    /// <summary>Returns the git object id of a file, or null if the file is missing, incomplete or damaged.</summary>
    private static string? Read(string path, ManifestFile expected, bool isHashed)
    {
        // Empty files do not always exist on disk.
        if (expected.Bytes == 0) return GitObject.IdOf("blob", []);
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (file.Length != expected.Bytes) return null;
            // Local corruption is no evidence against the commit.
            if (!isHashed && new Hash256(SHA256.HashData(file)) != expected.Sha256) return null;
            file.Position = 0;
            return GitObject.IdOfBlob(file, expected.Bytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
