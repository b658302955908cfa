using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// The partial downloads of a commit that are named after a torrent. Released versions of <c>--anywhere</c> left them
/// in the target folder, and restores from other sources still do.
/// </summary>
public sealed class TorrentStagingFolders(NameQuery query, string target)
{
    /// <summary>Returns the folder with a torrent's staged files; null if there is none, or it is in use.</summary>
    public string? FindFiles(Hash256 torrent)
    {
        using var staging = TryOpen(torrent);
        return staging?.Files;
    }

    /// <summary>Deletes the folders, except those from which an incomplete restore may yet resume a file.</summary>
    /// <param name="torrents">Torrents that are known to have files of the commit.</param>
    /// <param name="missing">The commit's files and folders that were not restored.</param>
    public void Discard(IEnumerable<Hash256> torrents, IReadOnlyList<string> missing)
    {
        foreach (var torrent in torrents.Union(ListByTorrentName()))
        {
            using var staging = TryOpen(torrent);
            if (staging is null) continue;
            var canResume = Directory.GetDirectories(staging.Files)
                .Any(root => missing.Any(path => Path.Exists(Path.Combine(root, path))));
            if (!canResume) staging.Delete();
        }
    }

    internal long GetAllocatedBytes() => ListByTorrentName().Sum(torrent =>
    {
        using var staging = TryOpen(torrent);
        return staging?.GetAllocatedBytes() ?? 0;
    });

    // A torrent is named after its first commit, which identifies it even when its holders are gone.
    private List<Hash256> ListByTorrentName() => [.. RestoreStagingFolder.ListWithTorrent(query.Commit, target)];

    private RestoreStagingFolder? TryOpen(Hash256 torrent)
    {
        var folder = new DirectoryInfo(RestoreStagingFolder.GetFolder(torrent, target));
        if (!folder.Exists || folder.LinkTarget is not null) return null;
        try
        {
            return RestoreStagingFolder.Open(torrent, query.Repository, target);
        }
        catch (CommandException e) when (e.Code is ErrorCode.Busy or ErrorCode.NotWritable)
        {
            return null;
        }
    }
}
