using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Shares local files that are only some of a catalogued model's. It fetches the small files that they lack, such as
/// the model card, and shares the slices that are then complete. That is all of them, unless weights are missing too.
/// </summary>
public sealed class LocalSliceSeeder(
    ReplicaWorkQueue replicas, NodeStore store, LinkFolderSharer links, FilePublishPermissionCheck permissions,
    SmallFileFetcher fetcher, SwarmHandle swarm)
{
    /// <summary>
    /// Hashes the files and shares the model slices that they contain. The result is on disk on return; if cancelled,
    /// nothing is shared. Returns null and shares nothing if that would leave some of the local data lost.
    /// </summary>
    /// <exception cref="CommandException">There is no complete slice, a file does not match the manifest, or the
    /// caller may not publish it.</exception>
    internal async Task<AddModelResult?> TryAdoptAsync(
        LocallyAvailableModelFiles coverage, Adoption adoption, AddModelProgress progress,
        CancellationToken cancellation)
    {
        var (content, entry) = (coverage.Content, coverage.Entry);
        var own = coverage.Files.ToImmutableSortedDictionary(
            file => file.Key, file => file.Value.FullPath, StringComparer.Ordinal);
        return await links.RunAsync(own, ShareAsync, entry.ModelId);

        async Task<AddModelResult?> ShareAsync(string folder)
        {
            // The fetched files are exempt: they are in the state folder, and are verified against the manifest.
            var scan = Scan(folder, own.Keys, path => own[path]);
            permissions.Check(scan, adoption.Caller);
            WriteInProgressCheck.CheckWriters(scan);

            var wanted = coverage.ListFilesToFetch();
            var problem = await fetcher.FetchAsync(content, wanted, folder, adoption.MayUseOrigin, cancellation);
            var fetched = Scan(folder, wanted.Select(file => file.Path), path => Path.Combine(folder, path));
            var files = scan.Files.AddRange(fetched.Files)
                .Sort((left, right) => ModelPath.Compare(left.Path, right.Path));

            var possible = coverage.GetSlicesWithin(files.Select(file => file.Path));
            var isBlocked = IsBlockedByDonatedSlices(entry, possible);
            var lost = ModelSourceFinder.GetLostSlices(await swarm.GetSnapshotAsync(cancellation), entry.ModelId);
            if (coverage.WouldStayLost(isBlocked ? SliceSet.Empty : possible, lost)) return null;
            if (possible.IsEmpty) throw CreateTooLittleError(coverage, adoption.Model, problem);
            if (isBlocked)
                throw new CommandException(
                    ErrorCode.Donated, $"{entry.Model} is already stored in a local donated folder");

            progress.Start(AddPhase.Hashing);
            var verified = await HashAsync(coverage, adoption, scan with { Files = files }, progress, cancellation);
            var damaged = files.Except(verified).OrderByDescending(IsWeights).ToList();
            var paths = verified.Select(file => file.Path).ToList();
            var slices = coverage.GetSlicesWithin(paths);
            var hasOnlyDamagedWeights = damaged.Exists(IsWeights) && !verified.Any(IsWeights);
            if (slices.IsEmpty || hasOnlyDamagedWeights || IsBlockedByDonatedSlices(entry, slices))
                throw new CommandException(ErrorCode.Differs, DescribeDamage(damaged[0]));
            await replicas.AdoptAsync(content, folder, [.. verified.Select(file => file.Fingerprint)], slices);
            var warnings = damaged.Select(file => $"warning: {DescribeDamage(file)}");
            return new(entry.FirstCommit, Existing: true, [.. warnings, .. ListNotes(coverage, paths, problem)], paths)
            {
                IsPartial = slices.Count < entry.Slices,
            };
        }

        string DescribeDamage(ScannedFile file) =>
            $"'{file.FullPath}' does not match the catalogued file of {entry.Model}: download it again";
    }

    private static bool IsWeights(ScannedFile file) => WeightFiles.IsWeights(file.Path, file.Bytes);

    // A model is served from one place, so a partial copy would hide the slices in a donated folder.
    private bool IsBlockedByDonatedSlices(CatalogueEntry entry, SliceSet slices) =>
        slices.Count < entry.Slices && store.Models.ListFolders(entry.ModelId).Any(local => !local.InPlace);

    /// <summary>Lists those of the files that exist.</summary>
    private static FolderScanResult Scan(string folder, IEnumerable<string> paths, Func<string, string> getFullPath)
    {
        List<ScannedFile> found = [];
        foreach (var path in paths)
            if (FileChangeStamp.Read(getFullPath(path)) is { } stamp)
                found.Add(new(path, getFullPath(path), stamp));
        return new(folder, [.. found], []);
    }

    /// <summary>Returns the files that match the manifest.</summary>
    private async Task<ImmutableArray<ScannedFile>> HashAsync(
        LocallyAvailableModelFiles coverage, Adoption adoption, FolderScanResult scan,
        IProgress<FileHashProgress> progress, CancellationToken cancellation)
    {
        var torrent = adoption.HashCacheName ?? coverage.Content.Metainfo.Name;
        HashedModel model;
        try
        {
            model = await new ModelHasher().HashAsync(
                scan, torrent, progress, hashCache: store.ImportHashes, cancellation: cancellation);
        }
        catch (CommandException e)
        {
            throw new CommandException(ErrorCode.Changed, e.Message);
        }
        if (adoption.HashCacheName is null) store.ImportHashes.Delete(torrent);
        var wanted = coverage.Content.Manifest.Files.ToDictionary(file => file.Path, file => file.Sha256);
        var verified = model.Manifest.Files.Where(file => file.Sha256 == wanted[file.Path])
            .Select(file => file.Path).ToHashSet();
        return [.. scan.Files.Where(file => verified.Contains(file.Path))];
    }

    private static CommandException CreateTooLittleError(
        LocallyAvailableModelFiles coverage, DiscoveredModel model, string fetchProblem)
    {
        var (entry, name) = (coverage.Entry, ShellQuoting.Quote(coverage.Entry.Model));
        var wanted = coverage.ListFilesToFetch().Where(file => file.Bytes > 0).Select(file => file.Path).ToList();
        var remedy = fetchProblem.Length > 0
            ? $"they lack {SentenceFormatter.JoinFirst(wanted)}, and {fetchProblem}. Run the same command later; " +
                $"`weightswarm why {name}` shows the nodes"
            : $"`weightswarm restore {name} {ShellQuoting.Quote(model.IsPlain ? model.Path : "DIR")}` downloads " +
                "the rest";
        return new(
            ErrorCode.LessThanASlice,
            $"none of the {entry.Slices} parts of {entry.Model} is complete in the local files: {remedy}");
    }

    private static IEnumerable<string> ListNotes(
        LocallyAvailableModelFiles coverage, List<string> verified, string fetchProblem)
    {
        var paths = coverage.Content.Manifest.Files.Where(file => file.Bytes > 0).Select(file => file.Path).ToList();
        if (paths.Intersect(verified).Except(coverage.Files.Keys).ToList() is [_, ..] fetched)
            yield return "this node keeps these files itself, because yours are missing or differ: " +
                SentenceFormatter.JoinFirst(fetched);
        if (paths.Except(verified).ToList() is not [_, ..] missing) yield break;
        yield return $"this node shares {coverage.GetSlicesWithin(verified).Count} of the model's " +
            $"{coverage.Entry.Slices} parts; it lacks these files: {SentenceFormatter.JoinFirst(missing)}";
        if (fetchProblem.Length > 0)
            yield return $"small files could not be fetched, because {fetchProblem}; run the same command later";
    }
}
