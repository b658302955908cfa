using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Compares folders by their real paths.</summary>
internal static class DonatedFolderPaths
{
    /// <summary>Resolves symbolic links in the part of the path that exists, and leaves the rest unchanged.</summary>
    internal static string Resolve(string path)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        var existing = FindNearestExisting(full);
        var rest = Path.GetRelativePath(existing, full);
        return rest == "." ? Posix.RealPath(existing) : Path.Combine(Posix.RealPath(existing), rest);
    }

    internal static string FindNearestExisting(string path)
    {
        var current = path;
        while (!Path.Exists(current)) current = Path.GetDirectoryName(current) ?? "/";
        return current;
    }

    internal static bool IsWithin(string path, string folder) =>
        path == folder || folder == "/" || path.StartsWith(folder + "/", StringComparison.Ordinal);
}
