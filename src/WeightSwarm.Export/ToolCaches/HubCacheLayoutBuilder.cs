using WeightSwarm.Import.Add;
using WeightSwarm.V1;
using GitRef = WeightSwarm.Core.Content.Models.GitRef;
using LegacyModelNames = WeightSwarm.Core.Content.Models.LegacyModelNames;

namespace WeightSwarm.Export.ToolCaches;

/// <summary>Builds the layout of the cache that Hugging Face clients share. Does not read the disk.</summary>
public static class HubCacheLayoutBuilder
{
    /// <summary>Builds the layout for the selected files, under the catalogue's name and the typed one.</summary>
    public static ToolCacheLayout Create(LocateReply model, IEnumerable<LocatedFileInfo> files)
    {
        var download = model.Download ?? DescribeForOlderDaemon(model);
        var catalogued = DatasetName.ToRepository(model.Model.Name, model.Model.Source);
        var typed = download.Repository.Length > 0 ? download.Repository : catalogued;
        var requested = download.Snapshots[^1];
        var isRequested = CreateMatcher(requested);
        var placed = files.Select(file => new ToolCacheFile(
            file, HubCache.GetBlobPath(file.Blob),
            HubCache.GetSnapshotPath(isRequested(file) ? requested.Commit : model.Commit, file.Path)));
        return new ToolCacheLayout([.. placed], [], DatasetName.GetId(typed))
        {
            Repositories = [.. new[] { catalogued, typed }.Distinct().Select(HubCache.GetRepositoryName)],
            Download = download,
        };
    }

    /// <summary>Adds the model's name without an organisation, such as gpt2, if it ever had one.</summary>
    public static ToolCacheLayout AddLegacyName(ToolCacheLayout layout)
    {
        var bare = layout.Name.Split('/')[^1];
        if (bare == layout.Name || LegacyModelNames.Resolve(bare) != layout.Name) return layout;
        return layout with { Repositories = layout.Repositories.Add(HubCache.GetRepositoryName(bare)) };
    }

    /// <summary>Returns a test of whether a snapshot has a file, with the same path and content.</summary>
    public static Func<LocatedFileInfo, bool> CreateMatcher(HubSnapshotInfo snapshot)
    {
        var listed = snapshot.Files.Select(file => (file.Path, file.Sha256)).ToHashSet();
        return file => listed.Contains((file.Path, file.Sha256));
    }

    /// <summary>Builds trees/COMMIT.json, without which a client cannot download a commit offline.</summary>
    public static string BuildFileList(HubSnapshotInfo snapshot) => OllamaLayoutBuilder.BuildJson(json =>
    {
        json.WriteNumber("format_version", 1);
        json.WriteStartObject("files");
        foreach (var file in snapshot.Files)
        {
            json.WriteStartObject(file.Path);
            json.WriteNumber("size", file.Bytes);
            json.WriteString("blob_id", file.GitId);
            if (file.Blob == file.Sha256)
            {
                json.WriteString("lfs_sha256", file.Sha256);
                json.WriteNumber("lfs_size", file.Bytes);
            }
            json.WriteEndObject();
        }
        json.WriteEndObject();
    });

    private static HubDownloadInfo DescribeForOlderDaemon(LocateReply model)
    {
        var snapshot = new HubSnapshotInfo { Commit = model.Commit, Refs = { model.Refs } };
        if (model.Newest) snapshot.Refs.Add(GitRef.Main);
        return new HubDownloadInfo { Snapshots = { snapshot } };
    }
}
