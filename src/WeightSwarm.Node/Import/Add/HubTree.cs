using System.Collections.Immutable;
using System.Text.Json;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add;

/// <summary>A file of a commit.</summary>
/// <param name="Path">Relative, '/' between segments.</param>
/// <param name="Blob">What the hub's client calls it in a cache.</param>
/// <param name="Sha256">In hex; empty for a small file, of which git's own hash is known.</param>
internal sealed record HubTreeFile(string Path, string Blob, string Sha256);

/// <summary>
/// All files of a commit, which the hub's newer clients write down as trees/COMMIT.json: with it a part of them that
/// was chosen can be told from the whole.
/// </summary>
/// <param name="Commit">40 hexadecimal digits.</param>
/// <param name="Files">In no order.</param>
internal sealed record HubTree(string Commit, ImmutableArray<HubTreeFile> Files)
{
    // Beside the snapshots of a cache, and in the folder of a download.
    private static readonly string[] _places = ["../../trees", ".cache/huggingface/trees"];

    /// <summary>The commit of a snapshot or of a downloaded folder; null where nobody wrote it down.</summary>
    /// <param name="path">The folder, or one file in it.</param>
    /// <param name="commit">The commit.</param>
    public static HubTree? Of(string path, string commit)
    {
        if (!ModelName.IsCommit(commit)) return null;
        var folder = Directory.Exists(path) ? path : Path.GetDirectoryName(path) ?? "/";
        return _places.Select(place => Read(Path.Combine(folder, place, commit + ".json"), commit))
            .FirstOrDefault(tree => tree is not null);
    }

    /// <summary>The file of the commit that lies in a blob of a cache; null where there is none.</summary>
    public string? PathOf(string blob) => Files.FirstOrDefault(file => file.Blob == blob)?.Path;

    /// <summary>
    /// The commit, where every file of it is here that `add` takes of any folder; else the name of this part of it.
    /// </summary>
    public string RevisionOf(FolderScanResult scan) => scan.HasAll(Files.Select(file => file.Path))
        ? Commit : PartOfCommit.Revision(Commit, scan.Files.Select(file => file.Path));

    private static HubTree? Read(string path, string commit)
    {
        var bytes = SmallFile.Bytes(path);
        if (bytes.Length == 0) return null;
        try
        {
            using var json = JsonDocument.Parse(bytes);
            var files = json.RootElement.GetProperty("files").EnumerateObject().Select(FileOf).ToList();
            // Git has no empty names, so such a list is damaged.
            return files.Exists(file => file.Path.Split('/').Contains("")) ? null
                : new HubTree(commit, [.. files.DistinctBy(file => file.Path)]);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException
            or FormatException)
        {
            // Of another version, or cut short: as if there were none.
            return null;
        }
    }

    private static HubTreeFile FileOf(JsonProperty file)
    {
        var sha256 = TextOf(file.Value, "lfs_sha256");
        return new HubTreeFile(file.Name, sha256.Length > 0 ? sha256 : TextOf(file.Value, "blob_id"), sha256);
    }

    private static string TextOf(JsonElement file, string name) =>
        file.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
}
