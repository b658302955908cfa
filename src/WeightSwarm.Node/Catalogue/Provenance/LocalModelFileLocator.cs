using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Locates those files of a model that are completely stored on this node.</summary>
public static class LocalModelFileLocator
{
    /// <summary>Like the other overload, for a commit that may have attached files.</summary>
    public static Func<ManifestFile, string?> CreatePathResolver(
        IStoredModelSource storedModels, ModelContent content, ContentAddressedStore store)
    {
        var inTorrent = CreatePathResolver(storedModels, content.Entry.ModelId);
        if (!content.Commit.IsAttached) return inTorrent;
        // An empty file is never fetched, but a caller may want to copy it.
        var attached = content.CommitManifest.Files.Except(content.Manifest.Files).ToHashSet();
        if (attached.Any(file => file.Bytes == 0)) store.Put([]);
        return file => attached.Contains(file) ? store.Attachments.FindPath(file) : inTorrent(file);
    }

    /// <summary>Returns a function that gives a file's local path, or null if it is missing or incomplete.</summary>
    public static Func<ManifestFile, string?> CreatePathResolver(IStoredModelSource storedModels, Hash256 model)
    {
        var paths = ListHeldFiles(storedModels, model);
        return file => paths.GetValueOrDefault(file.Path).Path;
    }

    /// <summary>
    /// Returns a function that gives the paths of a file that is stored as one file per slice, in order; empty unless
    /// all of them are held.
    /// </summary>
    public static Func<ManifestFile, List<string>> CreatePartResolver(IStoredModelSource storedModels, Hash256 model)
    {
        var byFile = ListHeldFiles(storedModels, model).OrderBy(held => held.Key, StringComparer.Ordinal)
            .ToLookup(held => Path.GetDirectoryName(held.Key), held => held.Value);
        return file => byFile[file.Path].Sum(part => part.Bytes) == file.Bytes
            ? [.. byFile[file.Path].Select(part => part.Path)] : [];
    }

    private static Dictionary<string, (string Path, long Bytes)> ListHeldFiles(
        IStoredModelSource storedModels, Hash256 model)
    {
        var paths = new Dictionary<string, (string, long)>(StringComparer.Ordinal);
        foreach (var local in storedModels.List().Where(one => one.Key.Model == model))
        {
            // Callers open the files without a timeout, so first make sure that the disk responds.
            local.Disk.TryRun(() => new LinuxVolumeInspector().GetVolume(local.Disk.Folder));
            if (local.Disk.IsHung) continue;
            bool IsHeld(int piece) => local.Held.Contains(local.Content.Entry.GetSliceIndex(piece));
            foreach (var file in local.Files.All)
                if (Enumerable.Range(file.FirstPiece, file.Pieces).All(IsHeld))
                    paths[file.Path] = (Path.Combine(local.Root, file.Path), file.Bytes);
        }
        return paths;
    }
}
