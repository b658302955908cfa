using System.Text.Json;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Import.Add;

/// <summary>A file of a commit.</summary>
/// <param name="Path">Relative, separated by '/'.</param>
/// <param name="Blob">The file's blob name in a Hugging Face cache.</param>
/// <param name="Sha256">Hexadecimal; empty for a small file, for which only git's hash is known.</param>
internal sealed record HubCommitFile(string Path, string Blob, string Sha256);

/// <summary>
/// The unordered file list of a commit, which newer Hugging Face clients store as trees/COMMIT.json. Distinguishes a
/// selection of files from the complete commit. The commit id is 40 hexadecimal digits.
/// </summary>
internal sealed record HubCommitFileList(string Commit, ImmutableArray<HubCommitFile> Files)
{
    // Relative to a cache snapshot, and to a download folder.
    private static readonly string[] _locations = ["../../trees", ".cache/huggingface/trees"];

    /// <summary>
    /// Loads a commit's file list, given a cache snapshot, a download folder or a file in either; null if the Hugging
    /// Face client stored none.
    /// </summary>
    public static HubCommitFileList? Load(string path, string commit)
    {
        if (!ModelName.IsCommit(commit)) return null;
        var folder = Directory.Exists(path) ? path : Path.GetDirectoryName(path) ?? "/";
        return _locations.Select(location => Read(Path.Combine(folder, location, commit + ".json"), commit))
            .FirstOrDefault(tree => tree is not null);
    }

    /// <summary>Returns the path of the file stored in a cache blob, or null if the commit has none.</summary>
    public string? FindPath(string blob) => Files.FirstOrDefault(file => file.Blob == blob)?.Path;

    /// <summary>
    /// Returns the commit id if the scanned folder holds the complete commit, apart from files that contain
    /// secrets. Otherwise returns a revision name that identifies this subset of files.
    /// </summary>
    public string GetRevision(FolderScanResult scan) => scan.HasAll(Files.Select(file => file.Path))
        ? Commit : CommitSubsetRevisionName.GetRevision(Commit, scan.Files.Select(file => file.Path));

    private static HubCommitFileList? Read(string path, string commit)
    {
        var bytes = BoundedFileReader.ReadStart(path);
        if (bytes.Length == 0) return null;
        try
        {
            using var json = JsonDocument.Parse(bytes);
            var files = json.RootElement.GetProperty("files").EnumerateObject().Select(ParseFile).ToList();
            // Git has no empty names, so the list is corrupt.
            return files.Exists(file => file.Path.Split('/').Contains("")) ? null
                : new HubCommitFileList(commit, [.. files.DistinctBy(file => file.Path)]);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or FormatException)
        {
            // Treat an unknown version or a truncated file as absent.
            return null;
        }
    }

    private static HubCommitFile ParseFile(JsonProperty file)
    {
        var sha256 = GetString(file.Value, "lfs_sha256");
        return new HubCommitFile(
            file.Name, sha256.Length > 0 ? sha256 : GetString(file.Value, "blob_id"), sha256);
    }

    private static string GetString(JsonElement file, string name) =>
        file.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
}
