using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Stored files that a pool no longer shows, perhaps because one of its disks is not mounted. A new file of the same
/// name would hide the old one when that disk returns, so the model's folder is read-only meanwhile.
/// </summary>
/// <param name="FirstPath">The absolute path of one of the files.</param>
/// <param name="Slices">The stored slices that have data in any of them.</param>
public sealed record MissingPoolFiles(string FirstPath, SliceSet Slices)
{
    /// <summary>Looks for the files of the stored slices in a save folder; null if all are there.</summary>
    internal static MissingPoolFiles? Find(
        ModelContent content, ModelDiskLayout files, string saveFolder, SliceSet stored)
    {
        string? firstPath = null;
        HashSet<int> missing = [];
        foreach (var file in files.All.Where(file => file.Pieces > 0))
        {
            var slices = content.Entry.GetSlices(file.FirstPiece, file.Pieces).Where(stored.Contains).ToList();
            var path = Path.Combine(saveFolder, content.Metainfo.Name, file.Path);
            if (slices.Count == 0 || DiskFiles.FileExists(path)) continue;
            firstPath ??= path;
            missing.UnionWith(slices);
        }
        return firstPath is null ? null : new MissingPoolFiles(firstPath, SliceSet.Create(missing));
    }

    /// <summary>Whether a folder on a pool has lost files since the model was loaded.</summary>
    internal static async Task<bool> HasNewAsync(LocalReplica replica, ReplicaFolder folder)
    {
        if (!folder.IsOnPool) return false;
        var stored = replica.GetSlicesIn(folder, replica.Stored.Except(replica.Flushing));
        return await Task.Run(() => folder.Disk.RunOr(
            false, () => Find(replica.Content, folder.Files, folder.SaveFolder, stored) is not null));
    }

    internal bool HasReturned() => DiskFiles.FileExists(FirstPath);
}
