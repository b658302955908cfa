using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Compares folders by their real paths.</summary>
internal static class DonatedFolderPaths
{
    /// <inheritdoc cref="RealPaths.Resolve"/>
    internal static string Resolve(string path) => RealPaths.Resolve(path);

    internal static string FindNearestExisting(string path) => RealPaths.FindNearestExisting(path);

    internal static bool IsWithin(string path, string folder) =>
        path == folder || folder == "/" || path.StartsWith(folder + "/", StringComparison.Ordinal);
}
