using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// The error that prevented or ended the daemon's last run, kept in the state folder for <c>doctor</c> until the next
/// successful start. No method throws for a file system error, because the daemon's own error matters more.
/// </summary>
/// <param name="Cause">The error, starting in lower case.</param>
/// <param name="Remedy">A sentence without its full stop; empty if the cause includes the remedy.</param>
public sealed record DaemonFailureRecord(string Cause, string Remedy = "")
{
    private const string FileName = "last-failure";
    private const int MaxBytes = 64 * 1024;
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    /// <summary>When the record was saved, in Unix milliseconds; 0 unless it was read from a folder.</summary>
    public long AtMs { get; private init; }

    /// <summary>Returns the record in a state folder; null if there is none or this user may not read it.</summary>
    public static DaemonFailureRecord? Read(string folder)
    {
        var path = Path.Combine(folder, FileName);
        if (BoundedFileReader.TryRead(path, MaxBytes) is not { } bytes) return null;
        if (Encoding.UTF8.GetString(bytes).Split('\n') is not [{ Length: > 0 } cause, var remedy, ..]) return null;
        return new DaemonFailureRecord(cause, remedy)
        {
            AtMs = Math.Max(0, new DateTimeOffset(File.GetLastWriteTimeUtc(path)).ToUnixTimeMilliseconds()),
        };
    }

    /// <summary>Replaces the record in an existing state folder, unless another daemon is running there.</summary>
    public void Save(string folder) => IgnoreFileErrors(() =>
    {
        // Root's files in another user's folder would be a problem of their own.
        if (!Directory.Exists(folder) || FileOwner.FindWriter(folder).Id != FileOwner.CurrentUserId) return;
        var path = Path.Combine(folder, FileName);
        using var unlessRunning = StateFolder.Acquire(folder);
        // On a full disk, no record is better than an outdated one.
        File.Delete(path);
        var text = $"{Cause.ReplaceLineEndings(" ")}\n{Remedy.ReplaceLineEndings(" ")}\n";
        AtomicFile.Write(path, Encoding.UTF8.GetBytes(text), Mode0640, replace: true);
    });

    internal static void Delete(StateFolder state) =>
        IgnoreFileErrors(() => File.Delete(Path.Combine(state.FolderPath, FileName)));

    private static void IgnoreFileErrors(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (e is DaemonSetupException or IOException or UnauthorizedAccessException)
        {
            // `doctor` finds a full, read-only or inaccessible state folder by itself.
        }
    }
}
