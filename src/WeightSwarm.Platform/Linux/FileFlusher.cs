using System.Runtime.InteropServices;

namespace WeightSwarm.Platform.Linux;

/// <summary>Flushes files and folders with fsync(2) so that they survive a power cut.</summary>
public static class FileFlusher
{
    // Flushing a volume also waits for everything else that is being written to it, so it must save enough. One flush
    // takes a hard disk about as long as writing a megabyte.
    private const int MinPathsForVolumeFlush = 16;
    private const long MaxDirtyBytes = 512 << 20, BytesPerFlush = 1 << 20;

    /// <summary>
    /// Blocks until the contents of files and the entries of folders are on disk. Many of them share one flush if their
    /// file system allows it.
    /// </summary>
    /// <exception cref="IOException">A path is missing, or the disk is full or faulty.</exception>
    public static void FlushAll(IReadOnlyCollection<string> files, IReadOnlyCollection<string> folders)
    {
        if (TryFlushVolume([.. files, .. folders])) return;
        // The first flush then commits the journal for all of them.
        foreach (var file in files) StartWriteBack(file);
        foreach (var file in files) FlushFile(file);
        foreach (var folder in folders) FlushFolder(folder);
    }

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

    /// <summary>
    /// Whether a file or folder is on a file system whose syncfs(2) can replace fsync(2). FUSE ignores that call, and a
    /// network share reports a failed write only to the handle that made it.
    /// </summary>
    public static bool CanFlushVolume(string path) =>
        LinuxFileSyscalls.RealPath(path) is { } real && MountEntry.Find(real)?.Type is "ext4" or "xfs" or "btrfs";

    /// <summary>
    /// Flushes files and folders with one syncfs(2). Returns false, and flushes nothing, if that is unsafe or likely to
    /// be slower than flushing each.
    /// </summary>
    /// <exception cref="IOException">The disk is full or faulty.</exception>
    internal static bool TryFlushVolume(IReadOnlyList<string> paths)
    {
        const uint WaitAfter = 4;
        var isWorthwhile = paths.Count >= MinPathsForVolumeFlush
            && ReadDirtyBytes() <= Math.Max(MaxDirtyBytes, paths.Count * BytesPerFlush);
        if (!isWorthwhile || !CanFlushVolume(paths[0]) || FileChangeStamp.Read(paths[0]) is not { } first) return false;
        if (paths.Any(path => FileChangeStamp.Read(path)?.Device != first.Device)) return false;
        Call(paths[0], Libc.SyncFileSystem);
        // Before Linux 5.8, only the file itself reports a failed write.
        foreach (var path in paths) Call(path, file => Libc.SyncFileRange(file, 0, 0, WaitAfter));
        return true;

        static void Call(string path, Func<SafeHandle, int> call)
        {
            using var handle = LinuxFileSyscalls.Open(path, LinuxOpenFlags.NonBlocking, out var error);
            if (handle is not null) error = LinuxFileSyscalls.GetError(call(handle));
            if (error != 0)
                throw new IOException($"'{path}' cannot be flushed: {LinuxFileSyscalls.Describe(error)}", error);
        }
    }

    /// <summary>Returns the bytes that the machine has yet to write to its disks; null if that is hidden.</summary>
    private static long? ReadDirtyBytes()
    {
        const string MemoryInfo = "/proc/meminfo";
        if (!File.Exists(MemoryInfo)) return null;
        return File.ReadLines(MemoryInfo).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words is ["Dirty:" or "Writeback:", _, "kB"])
            .Sum(words => 1024 * long.Parse(words[1], provider: null));
    }
}
