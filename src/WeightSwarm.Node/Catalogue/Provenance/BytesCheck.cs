using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>What comparing files on a disk with a commit has shown.</summary>
/// <param name="Files">How many are the commit's.</param>
/// <param name="Bytes">Theirs together.</param>
/// <param name="Fault">In words, naming the first file that is another in the commit; empty: none is.</param>
internal sealed record BytesCompared(int Files, long Bytes, string Fault);

/// <summary>
/// Compares the files of which a commit has no SHA-256 with the git ids that it has of them. They are small: larger
/// ones lie beside a repository, and are named in it by their SHA-256.
/// </summary>
internal static class BytesCheck
{
    /// <summary>Reads every such file that is on this disk.</summary>
    /// <param name="chain">Followed to each file.</param>
    /// <param name="pathOf">Where a file lies whole; null: not here.</param>
    /// <param name="isHashed">The bytes there have just been found to have the manifest's SHA-256.</param>
    /// <param name="cancellation">Ends it between two files.</param>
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
                    return new BytesCompared(files, bytes, $"'{bound.File.Path}' is another file in the commit");
            }
            (files, bytes) = (files + 1, bytes + bound.File.Bytes);
        }
        return new BytesCompared(files, bytes, "");
    }

    /// <summary>The git id of a file; null where the model's file is not there, or not whole.</summary>
    private static string? Read(string path, ManifestFile expected, bool isHashed)
    {
        // Disks do not always have a file for nothing.
        if (expected.Bytes == 0) return GitObject.IdOf("blob", []);
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (file.Length != expected.Bytes) return null;
            // What a disk has spoilt says nothing of the commit.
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
