using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Detects whether a running daemon uses a donated folder: the caller creates a test file, and that daemon deletes the
/// file at its next check. A lock would need an open file, which would keep an idle disk from being unmounted.
/// </summary>
internal static class DonationInUseCheck
{
    private const string FileName = ".weightswarm-probe";

    // A daemon probes its donated folders every second, or every four while it is idle.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(8), _interval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Whether a daemon uses the folder: creates a test file, and waits up to 8 s for it to be deleted.
    /// </summary>
    /// <exception cref="IOException">The folder is not writable.</exception>
    public static async Task<bool> IsAnsweredAsync(string donation, TimeProvider time, CancellationToken cancellation)
    {
        var path = Path.Combine(donation, FileName);
        ScratchFiles.Delete(path);
        DiskFiles.CreateEmptyFile(path);
        try
        {
            var started = time.GetTimestamp();
            while (DiskFiles.FileExists(path) && time.GetElapsedTime(started) < _timeout)
                await Task.Delay(_interval, time, cancellation);
            return !DiskFiles.FileExists(path);
        }
        finally
        {
            ScratchFiles.Delete(path);
        }
    }

    /// <summary>Shows that this daemon uses the folder, by deleting any test file that another has put there.</summary>
    public static void Respond(string donation)
    {
        var path = Path.Combine(donation, FileName);
        try
        {
            if (DiskFiles.FileExists(path)) ScratchFiles.Delete(path);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // If the folder is then taken over, the new marker makes this daemon stop using it.
        }
    }
}
