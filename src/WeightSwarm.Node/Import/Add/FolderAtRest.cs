using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Refuses folders that somebody still writes to: a download or a copy that is under way looks whole between two
/// writes.
/// </summary>
internal sealed class FolderAtRest(Clock clock)
{
    // A writer that the system does not tell of writes again within that time, if it is at work.
    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(2);

    /// <summary>Refuses files that another program has open for writing.</summary>
    /// <exception cref="ControlException">There is one.</exception>
    public static void CheckWriters(FolderScanResult scan)
    {
        foreach (var file in scan.Files)
            if (IsWritten(file) == true)
                throw Changed($"'{file.FullPath}' is being written by another program");
    }

    /// <summary>
    /// Refuses a folder in which anything came, went or changed since it was scanned. Where it cannot be known whether
    /// a file that was written just now has a writer, waits a little first.
    /// </summary>
    /// <exception cref="ControlException">Something did.</exception>
    public async Task CheckAsync(FolderScanResult scan, Func<FolderScanResult> again, CancellationToken cancellation)
    {
        CheckWriters(scan);
        var recent = (clock.Now.UnixMs - (long)_pause.TotalMilliseconds) * 1_000_000;
        if (scan.Files.Any(file => file.Stamp.ModifiedNs > recent && IsWritten(file) is null))
            await Task.Delay(_pause, clock.Time, cancellation);
        var now = await Task.Run(again, cancellation);
        if (now.Outcome != ScanOutcome.Complete)
            throw Changed($"'{scan.Root}' changed while it was read: {now.Reason}");
        var before = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        foreach (var file in now.Files)
        {
            if (!before.Remove(file.Path, out var old)) throw Changed($"'{file.FullPath}' came while others were read");
            if (!file.Stamp.HasBytesOf(old.Stamp)) throw Changed($"'{file.FullPath}' changed while others were read");
        }
        if (before.Values.FirstOrDefault() is { } gone) throw Changed($"'{gone.FullPath}' went while others were read");
    }

    private static bool? IsWritten(ScannedFile file)
    {
        try
        {
            using var handle = WeightFile.Open(file.FullPath);
            return LinuxFiles.HasWriter(handle);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static ControlException Changed(string what) => new(
        ControlExit.VerificationFailed, "changed", $"{what}; nothing was catalogued: let it finish, and add it again");
}
