using System.Buffers;
using System.Security.Cryptography;
using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>A copy that has its name only once its SHA-256 is right.</summary>
internal static class CheckedCopy
{
    private const int BufferBytes = 1 << 20;

    /// <summary>Makes it.</summary>
    /// <param name="file">What, and from where.</param>
    /// <param name="path">Absolute; its folder exists, and nothing is there.</param>
    /// <param name="report">Told how far it is.</param>
    /// <param name="cancellation">Ends it, and leaves nothing.</param>
    /// <exception cref="CliException">The bytes are not what they must be, or there is no room for them.</exception>
    public static async Task MakeAsync(
        LocatedFileInfo file, string path, ProgressDisplay.Report report, CancellationToken cancellation)
    {
        var folder = Path.GetDirectoryName(path)!;
        var room = new DriveInfo(folder).AvailableFreeSpace;
        if ((ulong)room < file.Bytes)
            throw new CliException(
                ExitCode.NoSpace, "no-space",
                $"'{file.Path}' has {Everyday.Size(file.Bytes)}, and '{folder}' has room for "
                    + $"{Everyday.Size((ulong)room)}");
        var unfinished = Path.Combine(folder, $".{Guid.NewGuid():N}.tmp");
        try
        {
            var sha256 = await CopyAsync(file, unfinished, report, cancellation);
            if (sha256 != file.Sha256)
                throw new CliException(
                    ExitCode.VerificationFailed, "corrupt",
                    $"'{file.Place}' is not what it must be: its SHA-256 is {sha256}, and should be {file.Sha256}; "
                        + "'weightswarm verify' reads all, and has it mended");
            File.Move(unfinished, path);
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

    private static async Task<string> CopyAsync(
        LocatedFileInfo file, string path, ProgressDisplay.Report report, CancellationToken cancellation)
    {
        await using var from = new FileStream(
            file.Place, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0, FileOptions.SequentialScan);
        await using var to = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            for (ulong done = 0; ;)
            {
                var read = await from.ReadAsync(buffer, cancellation);
                if (read == 0) break;
                hash.AppendData(buffer, 0, read);
                await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
                report($"copying {Path.GetFileName(file.Path)}", done += (ulong)read, file.Bytes);
            }
            to.Flush(flushToDisk: true);
            return Convert.ToHexStringLower(hash.GetHashAndReset());
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
