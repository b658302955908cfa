using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>Finds what is wrong with a model's recovery folders, from their own contents. Read-only.</summary>
public static class RecoveryFolderCheck
{
    /// <summary>
    /// Lists the files that no folder has or, with <paramref name="verify"/>, has intact. History may be absent.
    /// </summary>
    public static IEnumerable<RequiredFile> FindLost(RecoverableModel model, CatalogueEntry entry, bool verify) =>
        RequiredFile.List(entry, model.Read).Where(file => !file.IsHistory || model.Has(file.Name)).Where(file =>
            verify || file.Kind == RequiredFileKind.Manifest ? model.Read(file) is null : !model.Has(file.Name));

    /// <summary>Lists the paths of the damaged files, even of those that another file or disk can replace.</summary>
    public static IEnumerable<string> FindDamaged(RecoverableModel model)
    {
        // Each folder is compared with its own entry, because a shelf copy has a different .torrent.
        foreach (var one in model.Folders.Select(folder => new RecoverableModel(model.Id, [folder])))
        {
            foreach (var path in FindDamagedEntries(one)) yield return path;
            if ((one.Load().Content?.Entry ?? one.Entries.ElementAtOrDefault(0)) is not { } entry) continue;
            foreach (var file in RequiredFile.List(entry, model.Read))
                foreach (var path in one.ListPaths(file.Name))
                    if (BoundedFileReader.TryRead(path, file.MaxBytes) is not { } bytes
                        || Hash256.Compute(bytes) != file.Hash) yield return path;
        }
    }

    /// <summary>Lists the paths of the damaged copies of the entry, for a model with one folder.</summary>
    internal static IEnumerable<string> FindDamagedEntries(RecoverableModel model)
    {
        CatalogueEntry? intact = null;
        foreach (var path in model.ListPaths(RecoveryMetadataFiles.Commits))
        {
            intact = RecoveryMetadataFiles.ParseCommits(Read(path));
            if (intact is null) yield return path;
        }
        foreach (var path in model.ListPaths(RecoveryMetadataFiles.Entry))
        {
            var entry = RecordBodyCodec.ParseEntry(Read(path));
            var differs = intact is not null && !LocalCatalogueEntryStore.AreEqual(intact, entry);
            if (differs || entry?.ModelId != model.Id) yield return path;
        }
    }

    private static byte[] Read(string path) =>
        BoundedFileReader.TryRead(path, RecoveryMetadataFiles.MaxEntryBytes) ?? [];
}
