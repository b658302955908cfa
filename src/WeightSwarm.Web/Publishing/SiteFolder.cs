using Microsoft.Win32.SafeHandles;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Publishing;

/// <summary>
/// A locked folder in which a site's files are replaced atomically. A record lists the site's own files, and no others
/// are changed. Symbolic links are never followed. Paths are relative to the folder. Not thread-safe.
/// </summary>
internal sealed class SiteFolder : IDisposable
{
    public const string RecordName = ".weightswarm-site";

    // One name is enough under the lock, and lets the next update replace what a killed one left.
    private const string TemporaryName = RecordName + AtomicFile.TemporarySuffix;
    private const int MaxReadBytes = 256 << 20, LockOrFail = 2 | 4, WouldBlock = 11; // LOCK_EX | LOCK_NB, EWOULDBLOCK
    private const UnixFileMode Mode0644 = (UnixFileMode)0b110_100_100, Mode0755 = (UnixFileMode)0b111_101_101;

    private readonly string _path;
    private readonly SafeFileHandle _root;

    /// <summary>Opens an existing folder by its real path.</summary>
    /// <exception cref="IOException">It cannot be opened, or another process is publishing to it.</exception>
    public SiteFolder(string path)
    {
        _path = path;
        using var located = SymlinkPathResolver.Open(path);
        _root = LinuxFileSyscalls.Open(LinuxFileSyscalls.GetProcPath(located), LinuxOpenFlags.Current.Folder, out _)
            ?? throw LinuxFileSyscalls.CreateLastError(path);
        if (LinuxFileSyscalls.Lock(_root, LockOrFail) == WouldBlock)
        {
            _root.Dispose();
            throw new IOException($"another process is publishing to '{path}'; try again when it has finished");
        }

        foreach (var line in Encoding.UTF8.GetString(Read(RecordName) ?? []).Split('\n'))
            if (line.Split('\t') is [var name, var value])
                Record[name] = value;
    }

    /// <summary>The site's own paths and its settings, each with a line of text. Visitors can read it.</summary>
    public Dictionary<string, string> Record { get; } = [];

    public uint Written { get; private set; }
    public uint Removed { get; private set; }

    /// <summary>Creates a folder and its parents. Those that are new or empty become world-readable.</summary>
    public static void Create(string realPath)
    {
        var existing = SymlinkPathResolver.FindNearestExisting(realPath);
        using var parent = SymlinkPathResolver.Open(existing);
        using var folder = OpenFolder(parent, Path.GetRelativePath(existing, realPath), create: true)
            ?? throw new IOException($"'{realPath}' is not a folder");
        if (!Directory.EnumerateFileSystemEntries(GetPath(folder, ".")).Any()) AddMode(folder, Mode0755);
    }

    /// <exception cref="CommandException">More metadata would nearly fill the folder's disk.</exception>
    public static void RequireSpace(string folder, long bytes) =>
        ContentAddressedStore.RequireSpace(folder, bytes, "the site's files");

    /// <summary>Lists the packages of this program that the publisher has put at the top of the folder.</summary>
    public string[] ListPackages() =>
    [
        .. new DirectoryInfo(_path).EnumerateFiles("weightswarm*").Select(file => file.Name)
            .Where(name => name.Split('.') is [.., "deb"] or [.., "tar", _]).Order(StringComparer.Ordinal),
    ];

    /// <summary>Records paths as the site's own, before they are written.</summary>
    /// <exception cref="CommandException">Another file has one of the paths.</exception>
    public void Claim(IEnumerable<string> paths)
    {
        foreach (var path in paths.Where(path => Record.TryAdd(path, "")))
            if (FileMetadata.Read(Path.Combine(_path, path)) is not null)
                throw CreateTakenError(path);
        SaveRecord();
    }

    public void SaveRecord() =>
        Write(RecordName, Encoding.UTF8.GetBytes(string.Concat(Record.Select(one => $"{one.Key}\t{one.Value}\n"))));

    /// <summary>Returns a text that changes when a file is modified or deleted.</summary>
    public string GetVersion(string path) =>
        LinuxFileSyscalls.Stat(Path.Combine(_path, path), followLinks: false, out _) is { } file
            ? FormattableString.Invariant($"{file.Bytes}:{file.ModifiedNs}") : "";

    /// <summary>Reads a file at the top of the folder; null unless it is a regular file.</summary>
    public byte[]? Read(string name) => Read(_root, name, MaxReadBytes);

    /// <summary>Writes a claimed file, unless it already has these contents.</summary>
    public void Write(string path, byte[] bytes)
    {
        var (parent, name) = (Path.GetDirectoryName(path)!, Path.GetFileName(path));
        try
        {
            using var folder = OpenFolder(_root, parent, create: true) ?? throw CreateTakenError(parent);
            if (Read(folder, name, bytes.Length) is { } old && old.AsSpan().SequenceEqual(bytes)) return;
            if (!File.Exists(GetPath(folder, name))) RequireSpace(_path, bytes.Length);
            Replace(folder, name, bytes);
            if (parent.Length == 0) FileFlusher.FlushFolder(GetPath(folder, "."));
            if (path != RecordName) Written++;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The original message names a path in /proc.
            var error = (e.InnerException ?? e).HResult;
            var reason = error > 0 ? LinuxFileSyscalls.Describe(error) : e.Message;
            throw new IOException($"cannot write '{Path.Combine(_path, path)}': {reason}", error);
        }
    }

    /// <summary>Removes a claimed file, and its subfolder if nothing else is in it.</summary>
    public void Remove(string path)
    {
        var (parent, name) = (Path.GetDirectoryName(path)!, Path.GetFileName(path));
        using var folder = OpenFolder(_root, parent, create: false);
        Record.Remove(path);
        if (folder is null) return;
        if (File.Exists(GetPath(folder, name))) Removed++;
        File.Delete(GetPath(folder, name));
        File.Delete(GetPath(folder, TemporaryName));
        if (!Directory.EnumerateFileSystemEntries(GetPath(folder, ".")).Any())
        {
            using var above = OpenFolder(_root, Path.GetDirectoryName(parent)!, create: false);
            if (above is not null) Directory.Delete(GetPath(above, Path.GetFileName(parent)));
        }
    }

    public void Dispose() => _root.Dispose();

    private static void Replace(SafeFileHandle folder, string name, byte[] bytes)
    {
        var temporary = GetPath(folder, TemporaryName);
        File.Delete(temporary);
        try
        {
            using (var file = File.OpenHandle(temporary, FileMode.CreateNew, FileAccess.Write))
            {
                AddMode(file, Mode0644);
                RandomAccess.Write(file, bytes, 0);
                RandomAccess.FlushToDisk(file);
            }

            File.Move(temporary, GetPath(folder, name), overwrite: true);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    private static byte[]? Read(SafeFileHandle folder, string name, int maxBytes)
    {
        using var file = LinuxFileSyscalls.Open(
            GetPath(folder, name), LinuxOpenFlags.Current.NoFollow | LinuxOpenFlags.NonBlocking, out _);
        return file is null ? null : BoundedFileReader.TryRead(LinuxFileSyscalls.GetProcPath(file), maxBytes);
    }

    /// <summary>Opens a folder below another; null if a segment is missing, or is a link or a file.</summary>
    private static SafeFileHandle? OpenFolder(SafeFileHandle parent, string path, bool create)
    {
        var segments = path.Split('/', 2);
        var entry = GetPath(parent, segments[0]);
        var error = create ? LinuxFileSyscalls.MakeFolder(entry, Mode0755)
            : LinuxFileSyscalls.Exists;
        if (error is not (0 or LinuxFileSyscalls.Exists))
            throw new IOException($"cannot create '{path}': {LinuxFileSyscalls.Describe(error)}", error);
        var flags = LinuxOpenFlags.Current.Folder | LinuxOpenFlags.Current.NoFollow;
        if (LinuxFileSyscalls.Open(entry, flags, out _) is not { } folder) return null;
        if (error == 0) AddMode(folder, Mode0755);
        if (segments.Length == 1) return folder;
        using (folder) return OpenFolder(folder, segments[1], create);
    }

    private static void AddMode(SafeFileHandle file, UnixFileMode mode)
    {
        try
        {
            // The service's sandbox rejects any mode with the set-group-id bit, even an inherited one.
            var old = File.GetUnixFileMode(file);
            if (!old.HasFlag(mode)) File.SetUnixFileMode(file, (old | mode) & ~UnixFileMode.SetGroup);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It is another user's folder, or the file system has no modes.
        }
    }

    private static string GetPath(SafeFileHandle folder, string name) =>
        $"{LinuxFileSyscalls.GetProcPath(folder)}/{name}";

    private CommandException CreateTakenError(string path) => new(
        ErrorCode.Exists,
        $"'{Path.Combine(_path, path)}' is not part of this site, and will not be overwritten or followed; move it " +
        "away, or publish to another folder");
}
