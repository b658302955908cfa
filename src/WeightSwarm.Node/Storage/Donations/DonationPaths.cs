namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Compares absolute paths whose links have been resolved.</summary>
internal static class DonationPaths
{
    internal static bool IsWithin(string path, string folder) =>
        path == folder || folder == "/" || path.StartsWith(folder + "/", StringComparison.Ordinal);
}
