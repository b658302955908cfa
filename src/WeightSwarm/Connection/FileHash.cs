using System.Buffers;
using System.Security.Cryptography;
using WeightSwarm.Cli.Output;

namespace WeightSwarm.Cli.Connection;

/// <summary>Hashes a file in the CLI process, because the daemon may not be able to read it.</summary>
internal static class FileHash
{
    private const int BufferBytes = 1 << 20, Digits = 64;

    /// <summary>
    /// Returns the SHA-256 in hex. A file named after a hash, as in model caches, is not read: the result is only used
    /// for a lookup.
    /// </summary>
    public static async Task<string> ComputeAsync(
        string path, ProgressDisplay.Report report, CancellationToken cancellation)
    {
        var real = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
        if (GetHashFromName(real) is { } known) return known;
        await using var file = new FileStream(
            path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0, FileOptions.SequentialScan);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            for (ulong done = 0; ;)
            {
                var read = await file.ReadAsync(buffer, cancellation);
                if (read == 0) return Convert.ToHexStringLower(hash.GetHashAndReset());
                hash.AppendData(buffer, 0, read);
                report($"reading {Path.GetFileName(path)}", done += (ulong)read, (ulong)file.Length);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static string? GetHashFromName(string path)
    {
        var name = Path.GetFileName(path);
        var digits = name.StartsWith("sha256-", StringComparison.Ordinal) ? name["sha256-".Length..] : name;
        return digits.Length == Digits && digits.All(char.IsAsciiHexDigitLower) ? digits : null;
    }
}
