using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Add;

/// <summary>Reads what this node has of the small files and file lists of an entry's commits.</summary>
public sealed class StoredCommitReader(ContentAddressedStore store, IStoredModelSource storedModels)
{
    /// <summary>
    /// Returns a function that reads a small file of any of an entry's commits, or returns null if this node has no
    /// intact copy. Only a file of the torrent wakes a donated disk.
    /// </summary>
    internal Func<ManifestFile, byte[]?> Open(CatalogueEntry entry, Manifest torrent)
    {
        Func<ManifestFile, string?>? locate = null;
        return file =>
        {
            if (!torrent.Files.Contains(file)) return store.Read(file.Sha256).Bytes;
            locate ??= LocalModelFileLocator.CreatePathResolver(storedModels, entry.ModelId);
            var bytes = locate(file) is { } path ? DiskFiles.TryRead(path, file.Bytes) : null;
            return bytes is not null && Hash256.Compute(bytes) == file.Sha256 ? bytes : null;
        };
    }

    /// <summary>Lists the files of an entry's torrent and of its attached commits, except those of history.</summary>
    internal HashSet<ManifestFile> ListAddedFiles(CatalogueEntry entry, Manifest torrent) =>
    [
        .. torrent.Files,
        .. entry.Attachments.Where(commit => !commit.IsHistory)
            .SelectMany(commit => store.Attachments.ReadManifest(entry, commit)?.Files ?? []),
    ];

    /// <summary>Lists the code that a commit's configurations name. One that this node lacks names none.</summary>
    internal List<string> ListNamedCode(CatalogueEntry entry, Manifest torrent, Manifest commit)
    {
        var hasAttachedCode = CommitAttachment.ListFiles(commit, torrent).Any(file => LoaderFiles.IsPython(file.Path));
        if (!hasAttachedCode) return [];
        var read = Open(entry, torrent);
        return [.. commit.Files.Where(file => LoaderFiles.MayNameCode(file.Path, file.Bytes))
            .SelectMany(config => LoaderFiles.ListNamedCode(config.Path, read(config)))];
    }
}
