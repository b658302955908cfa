using Microsoft.Win32.SafeHandles;

namespace WeightSwarm.Platform.Linux;

/// <summary>Resolves absolute paths that need not exist yet.</summary>
public static class SymlinkPathResolver
{
    /// <summary>Resolves symbolic links in the part of the path that exists, and leaves the rest unchanged.</summary>
    /// <exception cref="IOException">A link is dangling, or leads through an inaccessible folder.</exception>
    public static string Resolve(string path)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        var existing = FindNearestExisting(full);
        var rest = Path.GetRelativePath(existing, full);
        return rest == "." ? Posix.RealPath(existing) : Path.Combine(Posix.RealPath(existing), rest);
    }

    /// <summary>Opens a path with O_PATH, and checks that it still contains no symbolic link.</summary>
    /// <exception cref="IOException">The path cannot be opened, or contains a symbolic link.</exception>
    public static SafeFileHandle Open(string realPath)
    {
        var file = LinuxFileSyscalls.Open(realPath, LinuxOpenFlags.PathOnly, out _)
            ?? throw LinuxFileSyscalls.CreateLastError(realPath);
        if (new FileInfo(LinuxFileSyscalls.GetProcPath(file)).LinkTarget == realPath) return file;
        file.Dispose();
        throw new IOException($"'{realPath}' leads through a symbolic link");
    }

    /// <summary>Returns the path itself if it exists, and otherwise its nearest parent that does.</summary>
    public static string FindNearestExisting(string path)
    {
        while (!Path.Exists(path)) path = Path.GetDirectoryName(path) ?? "/";
        return path;
    }

    /// <summary>Lists the folders that contain a path, from the nearest to <c>/</c>.</summary>
    public static IEnumerable<string> ListParents(string path)
    {
        for (var at = Path.GetDirectoryName(path); at is not null; at = Path.GetDirectoryName(at)) yield return at;
    }
}
