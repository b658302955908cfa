using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>A search for files by SHA-256, or by name regardless of case and folder.</summary>
/// <param name="Key">A hash of the search term, valid in this process. Every matching file has this key.</param>
/// <param name="Matches">Decides whether a file matches.</param>
public sealed record ManifestFileQuery(int Key, Func<ManifestFile, bool> Matches)
{
    internal const int KeysPerFile = 2;

    /// <summary>Matches the files with a SHA-256.</summary>
    public static ManifestFileQuery ByHash(Hash256 sha256) => new(GetKey(sha256), file => file.Sha256 == sha256);

    /// <summary>Matches the files with the same name in any folder, ignoring case.</summary>
    public static ManifestFileQuery ByName(string path) =>
        new(GetKey(path), file => GetName(file.Path).Equals(GetName(path), StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns a file's two index keys: one for searches by SHA-256 and one for searches by name.</summary>
    internal static int[] GetKeys(ManifestFile file) => [GetKey(file.Sha256), GetKey(file.Path)];

    private static int GetKey(Hash256 sha256) => HashCode.Combine(sha256.High, sha256.Low);

    private static int GetKey(string path) => string.GetHashCode(GetName(path), StringComparison.OrdinalIgnoreCase);

    private static ReadOnlySpan<char> GetName(string path) => path.AsSpan(path.LastIndexOf('/') + 1);
}
