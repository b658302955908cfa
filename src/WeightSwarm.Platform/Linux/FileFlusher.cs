namespace WeightSwarm.Platform.Linux;

/// <summary>Flushes files and folders with fsync(2) so that they survive a power cut.</summary>
public static class FileFlusher
{
    /// <summary>Blocks until the file's contents are on disk, if the file system supports fsync.</summary>
    public static void FlushFile(string path)
    {
        // Opened for reading, because an exported file is read-only.
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var error = LinuxFileSyscalls.GetError(Libc.Fsync(file));
        if (error is not (0 or LinuxFileSyscalls.Invalid or LinuxFileSyscalls.NotSupported))
            throw new IOException($"'{path}' cannot be flushed: {LinuxFileSyscalls.Describe(error)}", error);
    }

    /// <summary>
    /// Starts writing a file to disk, or its first <paramref name="bytes"/> if that is not 0. Any write error is left
    /// for <see cref="FlushFile"/> to report.
    /// </summary>
    public static void StartWriteBack(string path, long bytes = 0)
    {
        // The flags that wait would also consume the error.
        const uint WriteOnly = 2;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        _ = Libc.SyncFileRange(file, 0, bytes, WriteOnly);
    }

    /// <summary>Blocks until the folder's entries are on disk, if the file system supports fsync.</summary>
    public static void FlushFolder(string path)
    {
        using var folder = LinuxFileSyscalls.Open(path, LinuxOpenFlags.Current.Folder, out var error);
        if (folder is not null) error = LinuxFileSyscalls.GetError(Libc.Fsync(folder));
        if (folder is not null && error == LinuxFileSyscalls.Invalid) return;
        if (error != 0)
            throw new IOException($"the folder '{path}' cannot be flushed: {LinuxFileSyscalls.Describe(error)}", error);
    }

    /// <summary>Flushes files with one syncfs(2) of their folder's file system, which must be a local one.</summary>
    internal static void FlushVolume(string folder, IEnumerable<string> files)
    {
        const uint WaitAfter = 4;
        using var handle = LinuxFileSyscalls.Open(folder, LinuxOpenFlags.Current.Folder, out var error);
        if (handle is not null) error = LinuxFileSyscalls.GetError(Libc.SyncFileSystem(handle));
        // Before Linux 5.8, only the file itself reports a failed write.
        foreach (var path in files.TakeWhile(_ => error == 0))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            error = LinuxFileSyscalls.GetError(Libc.SyncFileRange(file, 0, 0, WaitAfter));
        }
        if (error != 0)
            throw new IOException($"'{folder}' cannot be flushed: {LinuxFileSyscalls.Describe(error)}", error);
    }

    /// <summary>Returns the bytes that the machine has yet to write to its disks; null if that is hidden.</summary>
    internal static long? ReadDirtyBytes()
    {
        const string MemoryInfo = "/proc/meminfo";
        if (!File.Exists(MemoryInfo)) return null;
        return File.ReadLines(MemoryInfo).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words is ["Dirty:" or "Writeback:", _, "kB"])
            .Sum(words => 1024 * long.Parse(words[1], provider: null));
    }
}
