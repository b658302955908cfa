using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>Catalogue entries that may match a folder, found without reading its files.</summary>
/// <param name="Named">Active entries with the given name (and revision).</param>
/// <param name="SameSize">Entries of any name with the same number of files and bytes.</param>
internal sealed record CandidateCatalogueEntries(
    ImmutableArray<CatalogueEntry> Named, ImmutableArray<CatalogueEntry> SameSize);

/// <summary>Matches a user's model folder against the catalogue and describes any differences.</summary>
public sealed class CatalogueMatcher(SwarmHandle swarm, NodeStore store, ModelContentProvider contents)
{
    // Each comparison may have to fetch a manifest from other nodes.
    private const int MaxCompared = 8, MaxSources = 128;

    internal async Task<CandidateCatalogueEntries> FindCandidatesAsync(
        ModelName? name, string revision, FolderScanResult scan, CancellationToken cancellation)
    {
        var entries = await swarm.ListEntriesAsync(cancellation);
        return new CandidateCatalogueEntries(
            [.. entries.Where(e => e.Active && e.Model == name?.ToString()
                && (revision.Length == 0 || e.Revision == revision))],
            [.. entries.Where(e => e.Bytes == scan.Bytes && e.Files == scan.Files.Length)]);
    }

    /// <summary>
    /// Returns the entries of the same name of which the folder may be a damaged copy. Omits those that hold a
    /// different selection of the same Git commit's files. That is the case if the folder has a file that the entry
    /// lacks, and the files they share have equal sizes.
    /// </summary>
    internal async Task<ImmutableArray<CatalogueEntry>> FindPossibleOriginalsAsync(
        PendingModelAdd add, CancellationToken cancellation)
    {
        // A download was verified against its server.
        if (add.Provenance.Extent != ModelFileSetCompleteness.Unknown || add.Plan.Substitute is not null) return [];
        if (add.Provenance.SurvivorsOf is not null) return [];
        var (named, scan) = (add.Plan.Candidates.Named, add.Scan);
        if (add.Plan.Extent == ModelFileSetCompleteness.Unknown) return named;
        foreach (var entry in named.Where(e => e.Completeness != ModelFileSetCompleteness.Commit).Take(MaxCompared))
        {
            if (await GetManifestAsync(entry, cancellation) is not { } manifest) continue;
            var sizes = manifest.Files.ToDictionary(file => file.Path, file => file.Bytes);
            if (scan.Files.Any(file => !sizes.ContainsKey(file.Path))
                && scan.Files.All(file => sizes.GetValueOrDefault(file.Path, file.Bytes) == file.Bytes))
                named = named.Remove(entry);
        }
        return named;
    }

    /// <summary>
    /// Finds the catalogue entry under which this node already seeds the whole folder; null if there is none, or if a
    /// file has changed since it was hashed. The returned scan lists that entry's files, including any that
    /// <paramref name="scan"/> skipped.
    /// </summary>
    internal async Task<(CatalogueEntry Entry, FolderScanResult Scan)?> FindServedAsync(
        FolderScanResult scan, CancellationToken cancellation)
    {
        ImmutableArray<UserFileFingerprint> files = [.. scan.Files.Select(file => file.Fingerprint)];
        ImmutableArray<UserFileFingerprint> all = [.. files, .. scan.Spare.Select(file => file.Fingerprint)];
        var local = store.Models.List().FirstOrDefault(m => m.InPlace &&
            m.Files.Length <= all.Length && m.Files.ToHashSet() is var served &&
            served.IsSupersetOf(files) && served.IsSubsetOf(all) && ModelLocation.Resolve(m.Key.Folder) == scan.Root);
        if (local is null) return null;
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (snapshot?.View?.Find(local.Key.Model)?.Entry is not { } entry || local.Verified.Count != entry.Slices
            || snapshot.Held.GetValueOrDefault(entry.ModelId)?.Count != entry.Slices) return null;
        return (entry, scan.WithFiles(local.Files.Select(file => file.Path).ToHashSet()));
    }

    /// <summary>
    /// Adds back files that the folder scan skipped, if the folder then matches a catalogued model by paths and sizes.
    /// Returns null if there is no such model.
    /// </summary>
    internal async Task<FolderScanResult?> IncludeSpareFilesAsync(
        ModelName name, FolderScanResult scan, CancellationToken cancellation)
    {
        if (scan.Spare.IsEmpty) return null;
        var sizes = scan.Files.Concat(scan.Spare).ToDictionary(f => f.Path, f => f.Bytes, StringComparer.Ordinal);
        var maxBytes = sizes.Values.Sum();
        var entries = (await swarm.ListEntriesAsync(cancellation)).Where(
            e => e.Files > scan.Files.Length && e.Files <= sizes.Count && e.Bytes >= scan.Bytes && e.Bytes <= maxBytes);
        foreach (var entry in entries.OrderByDescending(e => e.Model == name.ToString()).Take(MaxCompared))
        {
            if (await GetManifestAsync(entry, cancellation) is not { } manifest
                || !manifest.Files.All(f => sizes.GetValueOrDefault(f.Path, -1) == f.Bytes)) continue;
            var paths = manifest.Files.Select(f => f.Path).ToHashSet();
            if (scan.Files.All(file => paths.Contains(file.Path))) return scan.WithFiles(paths);
        }
        return null;
    }

    /// <summary>
    /// Finds the catalogue entry with the same info hash or manifest hash as a local model. A dataset and a model are
    /// named, served and declined separately, so they share an entry only if their info hash is the same.
    /// </summary>
    internal async Task<CatalogueEntry?> FindExactAsync(
        PendingModelAdd add, HashedModel model, CancellationToken cancellation)
    {
        var entries = await swarm.ListEntriesAsync(cancellation);
        return entries.FirstOrDefault(entry => entry.ModelId == model.Metainfo.InfoHashV2)
            ?? entries.FirstOrDefault(entry => entry.ManifestHash == model.Manifest.Hash
                && (add.Provenance.IsDataset is not { } isDataset || isDataset == entry.IsDataset));
    }

    /// <summary>
    /// Describes how the local files differ from the most similar of several catalogue entries with the same name, as
    /// in "org/model@r1: 'a.bin' is missing". Returns null if no manifest is available.
    /// </summary>
    internal async Task<string?> DescribeClosestAsync(
        ImmutableArray<CatalogueEntry> entries, FolderScanResult scan, HashedModel? hashed,
        CancellationToken cancellation)
    {
        (CatalogueEntry Entry, IReadOnlyList<string> Differences)? nearest = null;
        foreach (var entry in entries)
        {
            if (await GetManifestAsync(entry, cancellation) is not { } manifest) continue;
            var found = hashed is null
                ? ModelFolderComparer.Compare(manifest, scan) : ModelFolderComparer.Compare(manifest, hashed.Manifest);
            if (nearest is null || found.Count < nearest.Value.Differences.Count) nearest = (entry, found);
        }
        return nearest is { } one
            ? $"{one.Entry.Model}@{one.Entry.Revision}: {ModelFolderComparer.Format(one.Differences)}"
            : null;
    }

    /// <summary>Finds available commits that together have all files of a substitute ID, or else none.</summary>
    internal async Task<List<ModelCommit>> FindSourcesAsync(
        string name, string substitute, List<CommitFile> files, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var entries = (await swarm.ListEntriesAsync(cancellation)).ToList();
        var own = entries.ListCommits().RemoveAll(commit => !commit.IsServedAs(substitute));
        var named = ModelReferenceResolver.Find(own.IsEmpty ? name : own[0].Model, entries).ListCommits();
        List<ModelCommit> sources = [];
        foreach (var commit in own.Union(named.OrderBy(one => one.IsAttached)).Take(MaxSources))
        {
            if (!ModelSourceFinder.GetSlicesWithoutSource(snapshot, commit.ModelId).IsEmpty
                || (await contents.GetAsync(commit, cancellation)).Content is not { } content) continue;
            var missing = AttachmentRule.ListChanged(files, content.CommitManifest.Files);
            if (missing.Count < files.Count) sources.Add(commit);
            if (missing.Count == 0) return sources;
            files = missing;
        }
        return [];
    }

    /// <summary>
    /// Finds the files of a new entry that the latest revisions of its model have too, or a model of which it is a
    /// re-upload. Planners would otherwise wait for space that the files do not need.
    /// </summary>
    internal async Task<SharedFiles?> FindSharedFilesAsync(
        PendingModelAdd add, Manifest manifest, CancellationToken cancellation)
    {
        string[] names = [add.Name.ToString(), .. add.Plan.Aliases.Names];
        var models = (await swarm.GetViewAsync(cancellation))?.Models ?? [];
        List<(CatalogueEntry Entry, IReadOnlyList<ManifestFile>)> earlier = [];
        foreach (var model in models.Where(model => names.Contains(model.Entry.Model)
                || model.Entry.RepositoryId == add.Provenance.RepositoryId)
            .OrderByDescending(model => model.AddedMs).Take(MaxCompared))
            if (await GetManifestAsync(model.Entry, cancellation) is { } other) earlier.Add((model.Entry, other.Files));
        // A re-upload has nearly the same size. So has every fine-tune, so no file list is fetched for these.
        var bytes = manifest.Files.Sum(file => file.Bytes);
        var similar = models.Select(model => model.Entry).Where(entry => Math.Abs(entry.Bytes - bytes) <= bytes / 100)
            .ExceptBy(earlier.Select(other => other.Entry.ModelId), entry => entry.ModelId)
            .OrderBy(entry => Math.Abs(entry.Bytes - bytes)).Take(MaxCompared).ToList();
        foreach (var entry in similar)
            if (ModelContentProvider.Read(store.Content, entry).Content is { } content)
                earlier.Add((entry, content.Manifest.Files));
        return SharedFiles.Find(manifest.Files, earlier);
    }

    internal async Task<CommandException> CreateMismatchErrorAsync(
        PendingModelAdd add, ImmutableArray<CatalogueEntry> named, HashedModel? hashed, CancellationToken cancellation)
    {
        if (named.IsEmpty) return CatalogueService.CreateNoLicenceError(add.Name.ToString(), add.Plan.CardProblem);
        var difference = await DescribeClosestAsync(named, add.Scan, hashed, cancellation)
            ?? $"{add.Name} (no reachable node has its file list)";
        return new CommandException(
            ErrorCode.Differs,
            $"'{add.Request.Path}' does not match the catalogued model {difference}; fix the files so that they " +
            "match, or add them as a new revision with --revision and --licence");
    }

    private async Task<Manifest?> GetManifestAsync(CatalogueEntry entry, CancellationToken cancellation) =>
        (await contents.GetAsync(entry, cancellation)).Content?.Manifest;
}
