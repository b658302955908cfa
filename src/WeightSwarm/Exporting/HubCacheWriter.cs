using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Import.Add;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>Writes a model's snapshots into a Hugging Face cache, under each of its names.</summary>
internal sealed class HubCacheWriter(ExportFolder cache, ToolCacheWriter writer)
{
    /// <summary>Writes a layout that has a <see cref="ToolCacheLayout.Download"/>.</summary>
    public ExportResult Write(ToolCacheLayout layout, CancellationToken cancellation)
    {
        var results = layout.Repositories.Select(name => WriteRepository(name, layout, cancellation)).ToList();
        // Only the first name that lacked files took any space, and the last is the one that was typed.
        var counted = results.Find(result => result.Kept < layout.Files.Length) ?? results[0];
        var notes = results.SelectMany(one => one.Notes).Distinct();
        return counted with { Revision = results[^1].Revision, Notes = [.. notes] };
    }

    private ExportResult WriteRepository(string name, ToolCacheLayout layout, CancellationToken cancellation)
    {
        var (repository, download, first) = (cache.GetSubfolder(name), layout.Download!, layout.Repositories[0]);
        foreach (var file in layout.Files) RemoveDebris(repository, file.Link);
        var files = layout.Files.Select(file => file with
        {
            Path = $"{name}/{file.Path}",
            Link = $"{name}/{file.Link}",
            Duplicate = name == first ? null : $"{first}/{file.Link}",
        });
        var result = writer.Write(layout with { Files = [.. files] }, cancellation);
        var targets = layout.Files.DistinctBy(file => file.Source.Sha256)
            .ToDictionary(file => file.Source.Sha256, file => repository.GetTarget(file.Link));
        foreach (var snapshot in download.Snapshots) Complete(repository, snapshot, targets);

        var refs = new HubRefWriter(repository, download, [.. layout.Files.Select(file => file.Source.Path)]);
        var isMain = refs.Write();
        List<string> notes = [.. refs.Notes, .. HubFileListWriter.Write(repository, download)];
        return result with { Notes = notes, Revision = isMain ? "" : download.Snapshots[^1].Commit };
    }

    /// <summary>Links every file of a snapshot that the cache has, such as a quantisation exported earlier.</summary>
    private static void Complete(ExportFolder repository, HubSnapshotInfo snapshot, Dictionary<string, string> targets)
    {
        foreach (var file in snapshot.Files)
        {
            var (blob, target) = (HubCache.GetBlobPath(file.Blob), targets.GetValueOrDefault(file.Sha256));
            if (target is null && repository.GetSize(blob) != (long)file.Bytes) continue;
            var link = HubCache.GetSnapshotPath(snapshot.Commit, file.Path);
            RemoveDebris(repository, link);
            repository.Link(link, target ?? repository.Resolve(blob));
        }
    }

    /// <summary>Removes a dangling snapshot link, and a client's markers that the file does not exist.</summary>
    private static void RemoveDebris(ExportFolder repository, string link)
    {
        var isLink = repository.GetTarget(link) != repository.Resolve(link);
        if (isLink && repository.GetSize(link) is null) repository.Delete(link);
        var marker = ".no_exist";
        foreach (var segment in link.Split('/').Skip(1))
        {
            marker += $"/{segment}";
            if (repository.GetSize(marker) is not null) repository.Delete(marker);
        }
    }
}
