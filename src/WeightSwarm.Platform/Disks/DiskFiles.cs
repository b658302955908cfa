using Microsoft.Win32.SafeHandles;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Platform.Disks;

/// <summary>
/// The file operations of the storage code. Each runs through the <see cref="Disk"/> that contains its path, so each
/// can throw <see cref="VolumeNotRespondingException"/>: a timeout is never reported as a missing file.
/// </summary>
public static class DiskFiles
{
    /// <summary>Whether a path is a file, following links. False on errors other than a timeout.</summary>
    public static bool FileExists(string path) => Disk.Access(path, DiskAccess.Metadata, () => File.Exists(path));

    /// <summary>Whether a path is a folder, following links. False on errors other than a timeout.</summary>
    public static bool FolderExists(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => Directory.Exists(path));

    /// <summary>Whether anything has this path. False on errors other than a timeout.</summary>
    public static bool Exists(string path) => Disk.Access(path, DiskAccess.Metadata, () => Path.Exists(path));

    /// <inheritdoc cref="FileMetadata.Read"/>
    public static FileMetadata? ReadMetadata(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => FileMetadata.Read(path));

    /// <inheritdoc cref="FileChangeStamp.Read(string)"/>
    public static FileChangeStamp? ReadStamp(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => FileChangeStamp.Read(path));

    /// <summary>Returns a file's size in bytes.</summary>
    public static long GetLength(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => new FileInfo(path).Length);

    /// <summary>Returns the target of a symbolic link, or null if the path is not one.</summary>
    public static string? ReadLink(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => new FileInfo(path).LinkTarget);

    /// <summary>Returns the absolute end of a chain of links, or null if the path is not a link.</summary>
    public static string? FollowLinks(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName);

    /// <inheritdoc cref="SymlinkPathResolver.Resolve"/>
    public static string Resolve(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => SymlinkPathResolver.Resolve(path));

    /// <inheritdoc cref="SymlinkPathResolver.FindNearestExisting"/>
    public static string FindNearestExisting(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => SymlinkPathResolver.FindNearestExisting(path));

    /// <inheritdoc cref="FileAccessCheck.IsReadDenied"/>
    public static bool IsReadDenied(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => FileAccessCheck.IsReadDenied(path));

    /// <inheritdoc cref="Posix.GetWriteError"/>
    public static string? GetWriteError(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => Posix.GetWriteError(path));

    /// <inheritdoc cref="Posix.IsReadOnly"/>
    public static bool IsReadOnly(string path) => Disk.Access(path, DiskAccess.Metadata, () => Posix.IsReadOnly(path));

    /// <inheritdoc cref="Posix.GetSpace"/>
    public static (long Total, long Free) GetSpace(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => Posix.GetSpace(path));

    /// <inheritdoc cref="FileSystemIdentifier.GetId(string)"/>
    public static ulong GetVolumeId(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => FileSystemIdentifier.GetId(path));

    /// <summary>Returns the full paths of everything in a folder.</summary>
    public static string[] ListEntries(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => Directory.GetFileSystemEntries(path));

    /// <summary>Returns the full paths of the subfolders that match a pattern.</summary>
    public static string[] ListFolders(string path, string pattern = "*", SearchOption depth = default) =>
        Disk.Access(path, DiskAccess.Metadata, () => Directory.GetDirectories(path, pattern, depth));

    /// <summary>Returns the full paths of the files that match a pattern.</summary>
    public static string[] ListFiles(string path, string pattern = "*", SearchOption depth = default) =>
        Disk.Access(path, DiskAccess.Metadata, () => Directory.GetFiles(path, pattern, depth));

    /// <inheritdoc cref="ListFiles(string, string, SearchOption)"/>
    public static string[] ListFiles(string path, string pattern, EnumerationOptions options) =>
        Disk.Access(path, DiskAccess.Metadata, () => Directory.GetFiles(path, pattern, options));

    /// <summary>Reads a whole file. Check its kind and size first.</summary>
    public static byte[] ReadAllBytes(string path) => Disk.Access(path, DiskAccess.Read, () => File.ReadAllBytes(path));

    /// <inheritdoc cref="BoundedFileReader.TryRead(string, long)"/>
    public static byte[]? TryRead(string path, long maxBytes) =>
        Disk.Access(path, DiskAccess.Read, () => BoundedFileReader.TryRead(path, maxBytes));

    /// <inheritdoc cref="BoundedFileReader.HasContent"/>
    public static bool HasContent(string path, byte[] bytes) =>
        Disk.Access(path, DiskAccess.Read, () => BoundedFileReader.HasContent(path, bytes));

    /// <inheritdoc cref="BoundedFileReader.HasHash"/>
    public static bool HasHash(string path, long bytes, Hash256 hash) =>
        Disk.Access(path, DiskAccess.Read, () => BoundedFileReader.HasHash(path, bytes, hash));

    /// <inheritdoc cref="AtomicFile.Write"/>
    public static void WriteAtomically(string path, byte[] bytes, UnixFileMode mode, bool replace) =>
        Disk.Access(path, DiskAccess.Write, () => AtomicFile.Write(path, bytes, mode, replace));

    /// <summary>Creates an empty file, which must not exist.</summary>
    public static void CreateEmptyFile(string path) =>
        Disk.Access(path, DiskAccess.Write, () => File.Open(path, FileMode.CreateNew).Dispose());

    /// <summary>Creates a folder and its parents, unless it exists.</summary>
    public static void CreateFolder(string path) =>
        Disk.Access(path, DiskAccess.Write, () => Directory.CreateDirectory(path));

    /// <inheritdoc cref="Posix.CreateFolder"/>
    public static void CreateSubfolder(string path) =>
        Disk.Access(path, DiskAccess.Write, () => Posix.CreateFolder(path));

    /// <summary>Creates a symbolic link. The target need not exist.</summary>
    public static void CreateSymbolicLink(string path, string target) =>
        Disk.Access(path, DiskAccess.Write, () => File.CreateSymbolicLink(path, target));

    /// <inheritdoc cref="HardLink.TryCreate"/>
    public static bool TryHardLink(string file, string path, long bytes) =>
        Disk.Access(path, DiskAccess.Write, () => HardLink.TryCreate(file, path, bytes));

    /// <inheritdoc cref="FileWriteProtection.TrySet"/>
    public static void TryWriteProtect(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => FileWriteProtection.TrySet(path));

    /// <inheritdoc cref="SecretFiles.Close"/>
    public static void CloseToOthers(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => SecretFiles.Close(path));

    /// <inheritdoc cref="FileWriteProtection.TryClear"/>
    public static void TryMakeWritable(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => FileWriteProtection.TryClear(path));

    /// <inheritdoc cref="SparseFiles.AreSupportedIn"/>
    public static bool SupportsSparseFiles(string path) =>
        Disk.Access(path, DiskAccess.Write, () => SparseFiles.AreSupportedIn(path));

    /// <inheritdoc cref="SparseFiles.CanPunchIn"/>
    public static bool CanPunchHoles(string path) =>
        Disk.Access(path, DiskAccess.Write, () => SparseFiles.CanPunchIn(path));

    /// <inheritdoc cref="FileRewriter.Rewrite"/>
    public static void Rewrite(string path, string scratch, CancellationToken cancellation) => Disk.Access(
        path, DiskAccess.Write, Disk.ToFunction(() => FileRewriter.Rewrite(path, scratch, cancellation)), Disk.NoLimit);

    /// <inheritdoc cref="FileFlusher.FlushFile"/>
    public static void FlushFile(string path) => Disk.Access(path, DiskAccess.Write, () => FileFlusher.FlushFile(path));

    /// <inheritdoc cref="FileFlusher.FlushAll"/>
    /// <remarks>The paths must share a <see cref="Disk"/>. The limit is <see cref="Disk.BackgroundSeconds"/>.</remarks>
    public static void FlushAll(IReadOnlyCollection<string> files, IReadOnlyCollection<string> folders)
    {
        if (files.Concat(folders).FirstOrDefault() is not { } first) return;
        var flush = Disk.ToFunction(() => FileFlusher.FlushAll(files, folders));
        Disk.Access(first, DiskAccess.Write, flush, Disk.BackgroundSeconds);
    }

    /// <inheritdoc cref="FileFlusher.TryFlushVolume"/>
    public static async Task<bool> TryFlushVolumeAsync(IReadOnlyList<string> paths)
    {
        var isFlushed = false;
        await Disk.AccessAsync(
            paths[0], DiskAccess.Write, Disk.BackgroundSeconds, () => isFlushed = FileFlusher.TryFlushVolume(paths));
        return isFlushed;
    }

    /// <inheritdoc cref="FileFlusher.StartWriteBack"/>
    public static void StartWriteBack(string path, long bytes = 0) =>
        Disk.Access(path, DiskAccess.Write, () => FileFlusher.StartWriteBack(path, bytes));

    /// <inheritdoc cref="FileFlusher.FlushFolder"/>
    public static void FlushFolder(string path) =>
        Disk.Access(path, DiskAccess.Metadata, () => FileFlusher.FlushFolder(path));

    /// <summary>Renames a file or folder within its volume. The target must not exist.</summary>
    public static void Rename(string path, string target) =>
        Disk.Access(path, DiskAccess.Write, () => Directory.Move(path, target));

    /// <summary>Moves a file, copying it if the target is on another volume. The target must not exist.</summary>
    public static void MoveFile(string path, string target) =>
        Disk.Access(path, DiskAccess.Write, () => File.Move(path, target));

    /// <summary>Renames a file over another one.</summary>
    public static void Replace(string path, string target) =>
        Disk.Access(path, DiskAccess.Delete, () => File.Move(path, target, overwrite: true));

    /// <summary>Deletes a file if it exists. Its folder must exist.</summary>
    public static void DeleteFile(string path) => Disk.Access(path, DiskAccess.Delete, () => File.Delete(path));

    /// <summary>Deletes a folder and its contents. Symbolic links are not followed.</summary>
    public static void DeleteTree(string path) =>
        Disk.Access(path, DiskAccess.Delete, () => Directory.Delete(path, recursive: true));

    /// <inheritdoc cref="Posix.PunchHole"/>
    public static bool PunchHole(string path, long offset, long bytes) =>
        Disk.Access(path, DiskAccess.Delete, () => Posix.PunchHole(path, offset, bytes));

    /// <summary>Deletes a folder if it exists and is empty.</summary>
    public static void DeleteIfEmpty(string path) => Disk.Access(path, DiskAccess.Delete, () =>
    {
        if (Directory.Exists(path) && !Directory.EnumerateFileSystemEntries(path).Any()) Directory.Delete(path);
    });

    /// <inheritdoc cref="LinuxFileSyscalls.Stat(string, bool, out int)"/>
    public static FileChangeStamp? Stat(string path, bool followLinks, out int error)
    {
        (var stamp, error) = Disk.Access(
            path, DiskAccess.Metadata, () => (LinuxFileSyscalls.Stat(path, followLinks, out var errno), errno));
        return stamp;
    }

    /// <summary>
    /// Runs code that reads one file within one timeout, in seconds. If the path is a link, the disk of its target is
    /// the one that counts as hung.
    /// </summary>
    /// <exception cref="IOException">The path does not exist.</exception>
    public static T Read<T>(string path, Func<T> read, int seconds = Disk.SlowSeconds) =>
        Disk.Access(FollowLinks(path) ?? path, DiskAccess.Read, read, seconds);

    /// <summary>As <see cref="Read{T}"/>, for repeated reads: the caller has followed the links.</summary>
    public static void ReadResolved(string path, Action read) =>
        Disk.Access(path, DiskAccess.Read, Disk.ToFunction(read), Disk.SlowSeconds);

    /// <summary>Opens a file, uses it and closes it, all within one timeout.</summary>
    public static void Use(string path, FileMode mode, FileAccess access, Action<SafeFileHandle> use) =>
        Disk.Access(path, access == FileAccess.Read ? DiskAccess.Read : DiskAccess.Write, () =>
        {
            using var file = File.OpenHandle(path, mode, access, FileShare.ReadWrite);
            use(file);
        });

    /// <summary>Opens a file without excluding other readers or writers.</summary>
    /// <exception cref="InvalidOperationException">Not called inside <see cref="Disk.Run{T}"/>.</exception>
    public static SafeFileHandle Open(
        string path, FileMode mode = FileMode.Open, FileAccess access = FileAccess.Read) =>
        Disk.Open(path, access, () => File.OpenHandle(path, mode, access, FileShare.ReadWrite));

    /// <summary>As <see cref="Open"/>, but returns an unbuffered stream.</summary>
    public static FileStream OpenStream(string path, FileMode mode, FileAccess access) =>
        Disk.Open(path, access, () => new FileStream(path, mode, access, FileShare.ReadWrite, bufferSize: 0));

    /// <summary>As <see cref="Open"/>, for reading with flags of open(2). Returns null and errno on failure.</summary>
    public static SafeFileHandle? TryOpen(string path, int flags, out int error)
    {
        (var file, error) = Disk.Open(
            path, FileAccess.Read, () => (LinuxFileSyscalls.Open(path, flags, out var errno), errno));
        return file;
    }
}
