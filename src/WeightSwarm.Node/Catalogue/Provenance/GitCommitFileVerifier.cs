using System.Security.Cryptography;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// The result of comparing a model's local files with its Git commit: the number and total size of the verified files.
/// </summary>
public sealed record CommitComparisonResult(int Files, long Bytes)
{
    /// <summary>The files that contradict the commit.</summary>
    public ImmutableList<CommitFileMatch> Mismatches { get; init; } = [];

    /// <summary>The first file that is only a Git LFS pointer; null if there is none.</summary>
    public ManifestFile? LfsPointer { get; init; }

    /// <summary>Describes the first mismatch; empty if there is none.</summary>
    public string Fault => Mismatches.Count switch
    {
        0 => "",
        1 => Mismatches[0].DescribeMismatch(),
        var count => $"{Mismatches[0].DescribeMismatch()} (one of {count} files that do not match)",
    };

    /// <summary>Describes the first mismatch, or else the pointer; empty if there is neither.</summary>
    public string Problem =>
        Mismatches.IsEmpty && LfsPointer is { } file ? GitCommitFileVerifier.DescribeLfsPointer(file) : Fault;
}

/// <summary>
/// Applies <see cref="CommitFileCheck"/> to local files. Only small files are read: the commit references large
/// (Git LFS) files by their SHA-256.
/// </summary>
public static class GitCommitFileVerifier
{
    /// <summary>Compares the model's local files with the commit.</summary>
    /// <param name="chain">The commit, with the files to compare.</param>
    /// <param name="getPath">Returns the path of a complete local file, or null.</param>
    /// <param name="isHashed">Whether the files have just been verified against the manifest's SHA-256.</param>
    /// <param name="cancellation">Stops the comparison.</param>
    /// <exception cref="IOException">A file that has just been hashed cannot be read.</exception>
    public static CommitComparisonResult Run(
        VerifiedCommit chain, Func<ManifestFile, string?> getPath, bool isHashed, CancellationToken cancellation) =>
        Run(chain.Files, file => Compare(file, getPath(file.File) is { } path ? [path] : [], isHashed), cancellation);

    /// <summary>Finds a local file that is a Git LFS pointer, which needs no proof.</summary>
    public static ManifestFile? FindLfsPointer(IEnumerable<ManifestFile> files, Func<ManifestFile, string?> getPath) =>
        files.Where(file => file.Bytes is > 0 and <= GitObject.MaxLfsPointerBytes).FirstOrDefault(file =>
            getPath(file) is { } path && GitObject.IsLfsPointer(DiskFiles.TryRead(path, file.Bytes)));

    /// <summary>Formats the warning about a file that is a Git LFS pointer.</summary>
    public static string DescribeLfsPointer(ManifestFile file) =>
        $"'{file.Path}' is a Git LFS pointer instead of the file";

    /// <summary>Sums up the statuses of files.</summary>
    internal static CommitComparisonResult Run(
        IEnumerable<CommitFileMatch> files, Func<CommitFileMatch, CommitFileStatus> compare,
        CancellationToken cancellation)
    {
        var result = new CommitComparisonResult(0, 0);
        foreach (var match in files)
        {
            cancellation.ThrowIfCancellationRequested();
            result = compare(match) switch
            {
                CommitFileStatus.Verified =>
                    result with { Files = result.Files + 1, Bytes = result.Bytes + match.File.Bytes },
                CommitFileStatus.LfsPointer => result with { LfsPointer = result.LfsPointer ?? match.File },
                CommitFileStatus.Mismatch => result with { Mismatches = result.Mismatches.Add(match) },
                _ => result,
            };
        }
        return result;
    }

    /// <summary>Compares a file that is the concatenation of some local files; none if it is not here.</summary>
    internal static CommitFileStatus Compare(CommitFileMatch match, IReadOnlyList<string> parts, bool isHashed)
    {
        if (match.Fault.Length > 0) return CommitFileStatus.Mismatch;
        if (parts.Count == 0) return CommitFileStatus.Unchecked;
        if (match.IsPointer) return isHashed ? CommitFileStatus.Verified : CommitFileStatus.Unchecked;
        // Empty files do not always exist on disk.
        if (match.File.Bytes == 0) return CommitFileStatus.Verified;
        try
        {
            return DiskFiles.Read(parts[0], () => Read(match, parts), Disk.BackgroundSeconds);
        }
        catch (Exception e) when (!isHashed && Disk.IsError(e))
        {
            return CommitFileStatus.Unchecked;
        }
    }

    private static CommitFileStatus Read(CommitFileMatch match, IReadOnlyList<string> parts)
    {
        using var check = new CommitFileCheck(match);
        using var sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (block, bytesLeft) = (new byte[64 << 10], match.File.Bytes);
        foreach (var path in parts)
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            while (bytesLeft >= 0 && file.Read(block) is var read and > 0)
            {
                check.Append(block.AsSpan(0, read));
                sha256.AppendData(block, 0, read);
                bytesLeft -= read;
            }
        }
        // Local corruption is no evidence against the catalogued file.
        return sha256.GetHashAndReset().AsSpan().SequenceEqual(match.File.Sha256.ToArray())
            ? check.Finish() : throw new IOException($"'{parts[0]}' is damaged or has been changed");
    }
}
