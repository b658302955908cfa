namespace WeightSwarm.Platform.Linux;

/// <summary>Compares absolute paths as text, so resolve their symbolic links first.</summary>
public static class Paths
{
    /// <summary>Whether a path is a folder or lies below it. The folder may end with a slash.</summary>
    public static bool IsWithin(string path, string folder) =>
        path == folder || path.StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal);
}
