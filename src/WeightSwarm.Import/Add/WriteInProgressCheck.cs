using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Rejects folders that are still being written. A download or copy in progress can look complete between two writes.
/// </summary>
internal sealed class WriteInProgressCheck(Clock clock)
{
    // An active writer that the system cannot report is expected to write again within this time.
    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(2);

    /// <summary>Throws if another program has one of the files open for writing.</summary>
    public static void CheckWriters(FolderScanResult scan)
    {
        foreach (var file in scan.Files)
            if (HasWriter(file) == true)
                throw CreateChangedError($"'{file.FullPath}' is being written by another program");
    }

    /// <summary>
    /// Rejects a folder in which a file was added, removed or changed since the scan. If a file was just modified and
    /// open writers cannot be detected, waits briefly first.
    /// </summary>
    public async Task CheckAsync(FolderScanResult scan, Func<FolderScanResult> rescan, CancellationToken cancellation)
    {
        CheckWriters(scan);
        var recent = (clock.Now.UnixMs - (long)_pause.TotalMilliseconds) * 1_000_000;
        if (scan.Files.Any(file => file.Stamp.ModifiedNs > recent && HasWriter(file) is null))
            await Task.Delay(_pause, clock.Time, cancellation);
        FolderScanResult now;
        try
        {
            now = await Task.Run(rescan, cancellation);
        }
        catch (CommandException e)
        {
            throw CreateChangedError($"'{scan.Root}' changed while it was being read: {e.Message}");
        }
        var before = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        foreach (var file in now.Files.ExceptBy(scan.Spare.Select(file => file.Path), file => file.Path))
        {
            if (!before.Remove(file.Path, out var old))
                throw CreateChangedError($"'{file.FullPath}' appeared while the folder was being read");
            if (!file.Stamp.HasSameContentAs(old.Stamp))
                throw CreateChangedError($"'{file.FullPath}' changed while the folder was being read");
        }
        if (before.Values.FirstOrDefault() is { } gone)
            throw CreateChangedError($"'{gone.FullPath}' disappeared while the folder was being read");
    }

    private static bool? HasWriter(ScannedFile file)
    {
        try
        {
            using var handle = FileHasher.Open(file.FullPath);
            return LinuxFileSyscalls.HasWriter(handle);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static CommandException CreateChangedError(string reason) => new(
        ErrorCode.Changed, $"{reason}; nothing was catalogued: wait for the writing to finish, then add it again");
}
