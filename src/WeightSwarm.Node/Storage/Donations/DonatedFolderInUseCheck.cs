namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Detects whether a running daemon uses a donated folder: the caller creates a test file, and that daemon deletes the
/// file at its next check. A lock would need an open file, which would keep an idle disk from being unmounted.
/// </summary>
internal static class DonatedFolderInUseCheck
{
    private const string FileName = ".weightswarm-probe";

    // Owners check their donations every second.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5), _interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Creates a test file; returns whether a daemon using the folder deleted it within 5 s.</summary>
    /// <exception cref="IOException">The folder is not writable.</exception>
    public static async Task<bool> IsAnsweredAsync(string donation, TimeProvider time, CancellationToken cancellation)
    {
        var path = Path.Combine(donation, FileName);
        File.Delete(path);
        File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write).Dispose();
        try
        {
            var started = time.GetTimestamp();
            while (File.Exists(path) && time.GetElapsedTime(started) < _timeout)
                await Task.Delay(_interval, time, cancellation);
            return !File.Exists(path);
        }
        finally
        {
            File.Delete(path);
        }
    }

    /// <summary>Deletes another process's test file, if any, to show that this daemon uses the folder.</summary>
    public static void Respond(string donation)
    {
        var path = Path.Combine(donation, FileName);
        try
        {
            if (File.Exists(path)) File.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // If the folder is then taken over, the new marker makes this daemon stop using it.
        }
    }
}
