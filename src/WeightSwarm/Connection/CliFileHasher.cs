using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Cli.Connection;

/// <summary>Hashes a file in the CLI process, because the daemon may not be able to read it.</summary>
internal static class CliFileHasher
{
    private const int Digits = 64;

    /// <summary>
    /// Returns a file's SHA-256 in hex. If the file name is itself a hash, as in model caches, returns that without
    /// reading the file, because the result is only used as a search key.
    /// </summary>
    public static async Task<string> ComputeAsync(
        string path, ProgressDisplay.ProgressCallback report, CancellationToken cancellation)
    {
        var real = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
        if (GetHashFromName(real) is { } known) return known;
        using var file = FileHasher.Open(path);
        var (phase, bytes) = ($"reading {Path.GetFileName(path)}", RandomAccess.GetLength(file));
        void Report(ReadOnlySpan<byte> block, long offset) =>
            report(phase, (ulong)(offset + block.Length), (ulong)bytes);
        return (await Task.Run(() => FileHasher.Compute(file, bytes, Report, cancellation), cancellation)).ToString();
    }

    private static string? GetHashFromName(string path)
    {
        var name = Path.GetFileName(path);
        var digits = name.StartsWith("sha256-", StringComparison.Ordinal) ? name["sha256-".Length..] : name;
        return digits.Length == Digits && digits.All(char.IsAsciiHexDigitLower) ? digits : null;
    }
}
