using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Export.Restore;

/// <summary>What verifying a file found.</summary>
public enum FileVerificationStatus
{
    /// <summary>The SHA-256 matches the manifest.</summary>
    Intact,
    /// <summary>The size matches but the SHA-256 does not.</summary>
    Corrupt,
    /// <summary>The file does not exist.</summary>
    Missing,
    /// <summary>The file exists but cannot be read.</summary>
    Unreadable,
    /// <summary>The size differs from the manifest's, so the file was not read.</summary>
    WrongSize,
}

/// <summary>
/// The result of verifying a file. <c>Detail</c> describes the problem and names the path; it is empty for an intact
/// file.
/// </summary>
public sealed record FileVerificationResult(ManifestFile File, FileVerificationStatus Outcome, string Detail);

/// <summary>Verifies a folder's files against the SHA-256 hashes in a manifest. Modifies nothing.</summary>
internal static class ManifestFileVerifier
{
    /// <summary>
    /// Verifies files in parallel, and returns the results in the same order. Progress is reported by one thread at a
    /// time and never decreases. Cancellation is checked after every megabyte.
    /// </summary>
    public static async Task<ImmutableArray<FileVerificationResult>> VerifyAsync(
        string folder, ImmutableArray<ManifestFile> files, IProgress<FileHashProgress>? progress = null,
        CancellationToken cancellation = default)
    {
        var results = new FileVerificationResult[files.Length];
        var meter = new HashProgressCounter(files.Sum(f => f.Bytes), progress);
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = Environment.ProcessorCount,
            CancellationToken = cancellation,
        };
        // Each iteration blocks while it reads an entire file, so keep them off the caller's thread.
        await Task.Run(() => Parallel.For(0, results.Length, options, i =>
        {
            results[i] = Verify(folder, files[i], path => FindHashMismatch(path, files[i], meter, cancellation));
        }), cancellation).ConfigureAwait(false);
        return [.. results];
    }

    /// <summary>
    /// Checks a file's kind and size, and then its contents with <paramref name="findMismatch"/>, which takes its path
    /// and returns a phrase that describes the difference, or null.
    /// </summary>
    public static FileVerificationResult Verify(string folder, ManifestFile file, Func<string, string?> findMismatch)
    {
        var path = Path.Combine(folder, file.Path);
        if (LinuxFileSyscalls.Stat(path, followLinks: true, out var error) is not { } stamp)
        {
            var outcome = error == LinuxFileSyscalls.NotFound
                ? FileVerificationStatus.Missing : FileVerificationStatus.Unreadable;
            return new FileVerificationResult(file, outcome, $"'{path}': {LinuxFileSyscalls.Describe(error)}");
        }
        if (stamp.Kind != FileKind.File)
            return new FileVerificationResult(
                file, FileVerificationStatus.Unreadable, $"'{path}' is not a regular file");
        if (stamp.Bytes != file.Bytes)
            return new FileVerificationResult(
                file, FileVerificationStatus.WrongSize, $"'{path}' has {stamp.Bytes} bytes, not {file.Bytes}");
        try
        {
            return findMismatch(path) is { } mismatch
                ? new FileVerificationResult(file, FileVerificationStatus.Corrupt, $"'{path}' {mismatch}")
                : new FileVerificationResult(file, FileVerificationStatus.Intact, "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new FileVerificationResult(
                file, FileVerificationStatus.Unreadable, $"'{path}' cannot be read: {e.Message}");
        }
    }

    private static string? FindHashMismatch(
        string path, ManifestFile file, HashProgressCounter meter, CancellationToken cancellation)
    {
        using var handle = FileHasher.Open(path);
        var sha256 = FileHasher.Compute(
            handle, file.Bytes, (block, _) => meter.Add(block.Length, file.Path), cancellation);
        return sha256 == file.Sha256 ? null : $"has SHA-256 {sha256}, not {file.Sha256}";
    }

    private sealed class HashProgressCounter(long totalBytes, IProgress<FileHashProgress>? progress)
    {
        private readonly object _lock = new();
        private long _bytes;

        public void Add(long bytes, string path)
        {
            if (progress is null) return;
            lock (_lock)
            {
                _bytes += bytes;
                progress.Report(new FileHashProgress(_bytes, totalBytes, path));
            }
        }
    }
}
