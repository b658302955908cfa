using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Finds files that are identical across models, such as revisions and re-uploads. Within a donated folder they are
/// stored once, as hard links. Only the file system records the links, so no crash or restored backup can make that
/// record wrong.
/// </summary>
/// <remarks>Sharing is safe for four reasons. A file is linked only when it is complete and verified. No holes are
/// punched in it afterwards. A fetch scans it first and replaces only pieces that are corrupt. A corrupt piece becomes
/// suspect in every model.</remarks>
internal sealed class IdenticalFileFinder(ReplicaTable table)
{
    /// <summary>
    /// Returns the absolute paths of a donated folder's complete files, keyed by the hex SHA-256 from their manifests.
    /// Thread-safe.
    /// </summary>
    public ILookup<string, string> GetHeldFiles(Guid donation) =>
        ListFiles(donation).Where(file => file.IsHeld)
            .ToLookup(file => file.ManifestEntry.Sha256.ToString(), file => file.Path);

    /// <summary>
    /// Returns the donated folders that already have at least half of a model's bytes in identical files.
    /// </summary>
    internal IReadOnlyCollection<Guid> FindDonationsWithSharedFiles(ModelContent content)
    {
        var roots = content.Metainfo.Files.Select(file => file.PiecesRoot).ToHashSet();
        return
        [
            .. table.Models.Values.SelectMany(DeduplicationCandidateFile.ListAll)
                .Where(file => roots.Contains(file.Layout.PiecesRoot) && file.IsHeld)
                .GroupBy(file => file.Folder.Donation!.Value, file => GetKey(file))
                .Where(files => 2 * files.Distinct().Sum(file => file.Bytes) >= content.Entry.Bytes)
                .Select(files => files.Key),
        ];
    }

    /// <summary>For each given file, returns the identical files in its donated folder, itself included.</summary>
    internal IReadOnlyList<(DeduplicationCandidateFile File,
        IReadOnlyList<DeduplicationCandidateFile> Alike)> FindIdentical(
        IEnumerable<DeduplicationCandidateFile> files)
    {
        var own = files.ToList();
        if (own.Count == 0) return [];
        var keys = own.Select(GetKey).ToHashSet();
        var identical = own.Select(file => file.Folder.Donation!.Value).Distinct().SelectMany(ListFiles)
            .Where(file => keys.Contains(GetKey(file))).GroupBy(file => (file.Folder.Donation, GetKey(file)))
            .ToDictionary(files => files.Key, IReadOnlyList<DeduplicationCandidateFile> (files) => [.. files]);
        return [.. own.Select(file => (file, identical.GetValueOrDefault((file.Folder.Donation, GetKey(file)), [])))];
    }

    /// <summary>Returns a file's other hard links among the models in its donated folder.</summary>
    internal IReadOnlyList<DeduplicationCandidateFile> FindHardLinks(DeduplicationCandidateFile file) =>
        file.Stat() is not { Links: > 1 } own ? []
        : [.. FindIdentical([file])[0].Alike.Where(other => other != file && other.Stat()?.Inode == own.Inode)];

    /// <summary>
    /// Before a slice is fetched, hard-links any of its files that are already fully held under another path. On a
    /// volume without hard links this does nothing, and the files are fetched.
    /// </summary>
    /// <returns>Whether the slice includes a hard-linked file, and so must be scanned for existing pieces.</returns>
    internal bool Link(LocalReplica replica, int slice)
    {
        // A running or just-finished fetch may still write unverified bytes.
        var untouched = DeduplicationCandidateFile.ListForSlice(replica, slice).Where(file => file.Stat() is null
            && file.Slices.All(s => replica[s] == SliceState.Missing && !replica.Slices[s].IsPartlyCounted));
        Link(untouched);
        return DeduplicationCandidateFile.ListForSlice(replica, slice).Any(file => file.Stat() is { Links: > 1 });
    }

    /// <summary>Creates each missing file as a hard link, if its donated folder holds an identical one.</summary>
    internal void Link(IEnumerable<DeduplicationCandidateFile> missing)
    {
        foreach (var (file, identical) in FindIdentical(missing))
            if (identical.Where(other => other.IsHeld).Select(other => other.Path).FirstOrDefault() is { } held)
                file.Folder.Disk.TryRun(() => DiskFiles.TryHardLink(held, file.Path, file.Layout.Bytes));
    }

    /// <summary>
    /// Call after deleting a hard link, with the file's other links. If one model is left with the file, the slices
    /// that only the other models needed are added to <see cref="ReplicaFolder.LeftByOthers"/>, to be erased.
    /// </summary>
    internal static void OnUnlinked(IEnumerable<DeduplicationCandidateFile> others)
    {
        foreach (var last in others.Where(other => other.Stat() is { Links: 1 }))
            last.Folder.LeftByOthers.UnionWith(last.Slices.Except(last.Replica.NotMissing.Slices));
    }

    private IEnumerable<DeduplicationCandidateFile> ListFiles(Guid donation) =>
        table.ListFolders(donation).SelectMany(each => DeduplicationCandidateFile.List(each.Replica, each.Folder));

    // The root is verified with every piece, whereas the SHA-256 is only the curator's assertion.
    private static (Hash256 Root, long Bytes) GetKey(DeduplicationCandidateFile file) =>
        (file.Layout.PiecesRoot, file.Layout.Bytes);
}
