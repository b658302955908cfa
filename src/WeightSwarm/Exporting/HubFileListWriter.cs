using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Import.Add;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>Writes the file lists against which a Hugging Face client checks its cached snapshots.</summary>
internal static class HubFileListWriter
{
    /// <summary>Writes the lists of whole commits, and returns notes for the user.</summary>
    public static List<string> Write(ExportFolder repository, HubDownloadInfo download)
    {
        List<string> notes = [];
        // Clients keep a list for ever, so a partial one would hide the other files from later downloads.
        foreach (var snapshot in download.Snapshots.Where(one => one.Complete))
        {
            var path = GetPath(snapshot);
            var listed = ParsePaths(repository.ReadText(path) ?? "");
            // The hub's list also names junk and secrets, without which an offline client rejects the snapshot.
            var lost = listed.Except(snapshot.Files.Select(file => file.Path)).Count(file =>
                !repository.Exists(HubCache.GetSnapshotPath(snapshot.Commit, file)));
            if (listed.Count > 0 && lost == 0) continue;
            repository.WriteText(path, HubCacheLayoutBuilder.BuildFileList(snapshot));
            if (lost > 0) notes.Add($"Replaced {repository.Resolve(path)}, which named files that were not preserved");
        }

        var requested = download.Snapshots[^1];
        var isPinned = download.Superseded.Count == 0;
        if (isPinned && requested.Files.Count > 0 && !repository.Exists(GetPath(requested)))
            notes.Add("This commit may have files that were not preserved, so its file list was not written; " +
                "snapshot_download of its ID needs local_files_only=True");
        return notes;
    }

    private static string GetPath(HubSnapshotInfo snapshot) => $"trees/{snapshot.Commit}.json";

    private static List<string> ParsePaths(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            return [.. json.RootElement.GetProperty("files").EnumerateObject().Select(file => file.Name)];
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return [];
        }
    }
}
