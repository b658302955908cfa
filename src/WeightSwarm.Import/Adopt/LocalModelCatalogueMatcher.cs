using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Add;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Adopt;

/// <summary>Matches the models on this machine against the catalogue without reading their weights.</summary>
public sealed partial class LocalModelCatalogueMatcher(
    SwarmHandle swarm, NodeStore store, StateFolder state, ModelContentProvider contents,
    ManifestFileSearcher finder, CatalogueMatcher matcher, OriginRegistry origins, Clock clock,
    ILogger<LocalModelCatalogueMatcher> log)
{
    // Each comparison may have to fetch a manifest from other nodes, which may not respond.
    private const int MaxCompared = 8;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(15), _pollInterval = TimeSpan.FromSeconds(0.5);

    /// <param name="Entry">A catalogued model.</param>
    /// <param name="Health">Its health.</param>
    /// <param name="Held">The slices that this node holds and can read.</param>
    private sealed record EntryWithHealth(CatalogueEntry Entry, ModelHealth Health, SliceSet Held)
    {
        public bool IsLost => Health.WeightsRisk == ModelLossRisk.Lost;
    }

    private sealed record Match(IReadOnlyList<CatalogueEntry?> Entries, LocallyAvailableModelFiles? Partial = null);

    /// <summary>Returns the sharing status of each model found on this machine.</summary>
    /// <exception cref="CommandException">This node has no network.</exception>
    public async Task<ImmutableArray<DiscoveredModelStatus>> RunAsync(
        IReadOnlyCollection<DiscoveredModel> models, CancellationToken cancellation)
    {
        var catalogue = await ListAsync(cancellation);
        var byHash = await IndexByHashAsync(models, catalogue, cancellation);
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        using var timeout = new CancellationTokenSource(_timeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var statuses = ImmutableArray.CreateBuilder<DiscoveredModelStatus>(models.Count);
        foreach (var model in models)
        {
            var match = await FindAsync(model, catalogue, byHash, linked.Token, cancellation);
            // Files that are spread over several entries are only as safe as the worst of them.
            statuses.Add(match.Entries.Select(entry => catalogue.Find(one => one.Entry.ModelId == entry?.ModelId))
                .DefaultIfEmpty().Select(listed => GetStatus(model, listed, match.Partial, snapshot))
                .MinBy(one => (one.Sharing is SharingStatus.Safe or SharingStatus.Shared, one.Sharing, one.Copies))!);
        }
        return statuses.MoveToImmutable();
    }

    /// <summary>Whether this node holds every slice of a catalogued model, on disks that are present.</summary>
    internal async Task<bool> IsHeldAsync(CatalogueEntry entry, CancellationToken cancellation) =>
        ModelSourceFinder.GetOwnReadableSlices(await swarm.RequireSnapshotAsync(cancellation), entry.ModelId).Count
            == entry.Slices;

    /// <summary>
    /// If a model looks lost, waits until this node has the other nodes' records or has given them time to connect.
    /// Every model does on a node that has just joined, or has been off for days. Returns whether it had to wait.
    /// </summary>
    internal async Task<bool> WaitForHoldersAsync(CatalogueEntry entry, CancellationToken cancellation)
    {
        for (var hasWaited = false; ; hasWaited = true)
        {
            var snapshot = await swarm.RequireSnapshotAsync(cancellation);
            var isAlone = snapshot.Nodes.Keys.All(id => id == snapshot.Self) && !store.KnowsOtherNodes(snapshot.Self);
            var isStarting = snapshot.GetReachability(clock.Now)?.AwakeMs < swarm.Timings.StartupQuietMs;
            if (snapshot.HasReconciled || isAlone || !isStarting) return hasWaited;
            if (ModelSourceFinder.GetLostSlices(snapshot, entry.ModelId).IsEmpty) return hasWaited;
            if (!hasWaited) LogWaiting(entry.Model);
            // The core's time does not advance while it is idle.
            swarm.Post(new CoreInput.Tick());
            await Task.Delay(_pollInterval, clock.Time, cancellation);
        }
    }

    /// <summary>Finds a larger entry of the model's commit that is lost together with its manifest.</summary>
    internal async Task<CatalogueEntry?> FindLostWithoutManifestAsync(
        DiscoveredModel model, CancellationToken cancellation) =>
        await FindLostWithoutManifestAsync(model, await ListAsync(cancellation), cancellation);

    /// <summary>
    /// Whether a catalogue entry with this model's name and revision is known to lack one of its files.
    /// </summary>
    internal async Task<bool> HasDifferentFilesAsync(DiscoveredModel model, CancellationToken cancellation)
    {
        foreach (var listed in await ListAsync(cancellation))
            if (IsSameRevision(listed.Entry, model)
                && (await CompareAsync(listed.Entry, model, cancellation))?.Covers(model) == false)
                return true;
        return false;
    }

    /// <summary>Finds the catalogued model that the local files match most completely; null if none.</summary>
    internal async Task<LocallyAvailableModelFiles?> FindBestCoverageAsync(
        DiscoveredModel model, CancellationToken cancellation)
    {
        var catalogue = await ListAsync(cancellation);
        return await FindBestCoverageAsync(
            model, catalogue, await IndexByHashAsync([model], catalogue, cancellation), cancellation);
    }

    private async Task<List<EntryWithHealth>> ListAsync(CancellationToken cancellation)
    {
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        if (snapshot.View is not { } view) return [];
        var healths = ModelHealthReport.FromView(view, clock.Now).Models.ToDictionary(health => health.Entry.ModelId);
        return view.Models.Select(m => m.Entry).Where(entry => entry.Active).Select(entry => new EntryWithHealth(
            entry, healths[entry.ModelId],
            ModelSourceFinder.GetOwnReadableSlices(snapshot, entry.ModelId))).ToList();
    }

    private async Task<CatalogueEntry?> FindLostWithoutManifestAsync(
        DiscoveredModel model, List<EntryWithHealth> catalogue, CancellationToken cancellation)
    {
        if (GitCommitProofVerifier.GetCommitId(model.Revision) is not { } commit) return null;
        foreach (var entry in catalogue.Where(listed => listed.IsLost).Select(listed => listed.Entry))
        {
            var isSameCommit = HasSameName(entry.FirstCommit, model) && entry.FirstCommit.Id == commit;
            var isLarger = entry.Files > model.Files.Length && entry.Bytes > model.Bytes;
            if (isSameCommit && isLarger && await CompareAsync(entry, model, cancellation) is null) return entry;
        }
        return null;
    }

    private async Task<Match> FindAsync(
        DiscoveredModel model, List<EntryWithHealth> catalogue, ILookup<string, CatalogueEntry> byHash,
        CancellationToken timeoutToken, CancellationToken cancellation)
    {
        var same = FindSameCommit(model, catalogue)?.Entry;
        if (same is { Completeness: ModelFileSetCompleteness.Commit } && model.IsCompleteCommit) return new([same]);
        try
        {
            // Without a manifest no holder is reachable, and this may be the last copy.
            if (same is not null && (await CompareAsync(same, model, timeoutToken))?.Covers(model) != false)
                return new([same]);
            var coverage = await FindBestCoverageAsync(model, catalogue, byHash, timeoutToken);
            if (coverage is not null) return new([coverage.Entry], coverage.IsComplete ? null : coverage);
            if (await FindLostWithoutManifestAsync(model, catalogue, timeoutToken) is { } lost) return new([lost]);
            var files = model.Files.Select(file => new CommitFile(file.Path, file.Bytes, file.Sha256)).ToList();
            if (files.Exists(file => file.Sha256.Length == 0)
                || !await swarm.IsSubstituteAsync(model.Revision, timeoutToken)) return new(Entries: []);
            var sources = await matcher.FindSourcesAsync(model.Name, model.Revision, files, timeoutToken);
            return new([.. sources.Select(commit => commit.Entry)]);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new([same]);
        }
    }

    private async Task<LocallyAvailableModelFiles?> FindBestCoverageAsync(
        DiscoveredModel model, List<EntryWithHealth> catalogue, ILookup<string, CatalogueEntry> byHash,
        CancellationToken cancellation)
    {
        // Many revisions can have the same weights, so the likeliest come first.
        var candidates = GetLargestFileIfHashed(model).SelectMany(file => byHash[file.Sha256])
            .Concat(catalogue.Select(listed => listed.Entry)
                .Where(entry => HasSameName(entry.FirstCommit, model) || HasSameSize(entry, model))
                .OrderByDescending(entry => HasSameSize(entry, model)).ThenBy(entry => entry.ModelId))
            .Distinct().OrderByDescending(entry => (IsSameRevision(entry, model), HasSameSize(entry, model)))
            .Take(MaxCompared).ToList();
        LocallyAvailableModelFiles? best = null;
        foreach (var entry in candidates)
        {
            if (await CompareAsync(entry, model, cancellation) is not { } coverage
                || (!coverage.Covers(model) && !await IsAttachedAsync(entry, model, cancellation))) continue;
            if (best is null || GetRank(coverage).CompareTo(GetRank(best)) > 0) best = coverage;
        }
        if (best is null || best.IsComplete) return best;
        // If sharing slices would not preserve a substitute ID's files, they are treated as a folder.
        var lost = ModelSourceFinder.GetSlicesWithoutSource(
            await swarm.GetSnapshotAsync(cancellation), best.Entry.ModelId);
        var isEnough = lost.IsEmpty && !best.GetSlices().IsEmpty;
        return isEnough || !await swarm.IsSubstituteAsync(model.Revision, cancellation) ? best : null;

        (bool, long, bool) GetRank(LocallyAvailableModelFiles files)
        {
            var isLost = catalogue.Exists(listed => listed.IsLost && listed.Entry.ModelId == files.Entry.ModelId);
            return (files.IsComplete, files.Bytes, files.IsComplete || !isLost);
        }
    }

    /// <summary>Whether the local files are all in a commit that is attached to an entry.</summary>
    private async Task<bool> IsAttachedAsync(
        CatalogueEntry entry, DiscoveredModel model, CancellationToken cancellation)
    {
        // These files cannot complete the torrent, so they must become a model if no node has all of that.
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (!ModelSourceFinder.GetSlicesWithoutSource(snapshot, entry.ModelId).IsEmpty) return false;
        var id = GitCommitProofVerifier.GetCommitId(model.Revision);
        var files = model.Files.Select(file => new CommitFile(file.Path, file.Bytes, file.Sha256)).ToList();
        foreach (var commit in entry.ListCommits().Skip(1).Where(one => HasSameName(one, model) && one.Id == id))
            if ((await contents.GetAsync(commit, cancellation)).Content is { } content
                && AttachmentRule.ListChanged(files, content.CommitManifest.Files).Count == 0) return true;
        return false;
    }

    /// <summary>Compares the local files with a catalogue entry; null if its manifest cannot be fetched.</summary>
    private async Task<LocallyAvailableModelFiles?> CompareAsync(
        CatalogueEntry entry, DiscoveredModel model, CancellationToken cancellation)
    {
        var (content, _) = await contents.GetAsync(entry, cancellation);
        return content is null ? null : LocallyAvailableModelFiles.Compute(content, model);
    }

    /// <summary>
    /// Looks up each model's largest file in the catalogue, and returns the matching entries keyed by the file's
    /// SHA-256.
    /// </summary>
    private async Task<ILookup<string, CatalogueEntry>> IndexByHashAsync(
        IEnumerable<DiscoveredModel> models, List<EntryWithHealth> catalogue, CancellationToken cancellation)
    {
        var files = models.Where(model => FindSameCommit(model, catalogue) is null).SelectMany(GetLargestFileIfHashed)
            .ToList();
        var hashes = files.Select(file => file.Sha256).ToHashSet(StringComparer.Ordinal);
        // There may not be time to fetch every manifest, so start with entries barely larger than the file.
        var entries = catalogue.Select(listed => listed.Entry)
            .Where(entry => files.Exists(file => file.Bytes <= entry.Bytes))
            .OrderBy(entry => entry.Bytes - files.Where(file => file.Bytes <= entry.Bytes).Max(file => file.Bytes));
        var found = await finder.FindAllAsync(
            [.. entries], file => hashes.Contains(file.Sha256.ToString()), cancellation);
        return found.Models.OrderBy(model => model.Commit.ModelId)
            .SelectMany(model => model.Files.Select(file => (file.Sha256, model.Commit.Entry)))
            .ToLookup(file => file.Sha256.ToString(), file => file.Entry);
    }

    private static IEnumerable<DiscoveredModelFile> GetLargestFileIfHashed(DiscoveredModel model) =>
        model.Files.OrderByDescending(file => file.Bytes).Take(1).Where(file => file.Sha256.Length > 0);

    private static EntryWithHealth? FindSameCommit(DiscoveredModel model, List<EntryWithHealth> catalogue) =>
        catalogue.Find(listed => IsSameRevision(listed.Entry, model) && HasSameSize(listed.Entry, model));

    private static bool IsSameRevision(CatalogueEntry entry, DiscoveredModel model) =>
        entry.Revision == model.Revision && HasSameName(entry.FirstCommit, model);

    private DiscoveredModelStatus GetStatus(
        DiscoveredModel model, EntryWithHealth? listed, LocallyAvailableModelFiles? part, SwarmSnapshot? snapshot)
    {
        if (listed is null)
            return new DiscoveredModelStatus(
                AreServed(model.Files) ? SharingStatus.Proposed : SharingStatus.Missing, null, 0, 0, false, false);
        var entry = listed.Entry;
        var (slices, wouldStayLost) = (SliceSet.All(entry.Slices), false);
        if (part is not null)
        {
            var lost = ModelSourceFinder.GetLostSlices(snapshot, entry.ModelId);
            var wanted = part.ListFilesToFetch();
            var gone = origins.IsUsable(entry) ? [] : part.Content.SelectFilesIn(lost, wanted);
            slices = part.GetSlices(wanted.RemoveRange(gone));
            wouldStayLost = part.WouldStayLost(slices, lost);
        }

        var isTooSmall = slices.IsEmpty && !wouldStayLost;
        var isShared = !slices.IsEmpty && !wouldStayLost && slices.Except(listed.Held).IsEmpty;
        var isProposed = listed.IsLost && AreServed(model.Files, except: entry.ModelId);
        var status = isShared ? SharingStatus.Shared : isProposed ? SharingStatus.Proposed : GetNeed(listed.Health);
        return new DiscoveredModelStatus(
            status, entry, listed.Health.Counted, listed.Health.Target, part is not null, isTooSmall);
    }

    private static SharingStatus GetNeed(ModelHealth health) => health switch
    {
        { Counted: 0 } => SharingStatus.Missing,
        // Enough copies may still count while their disks are missing.
        { WeightsRisk: ModelLossRisk.Safe } => SharingStatus.Safe,
        _ => SharingStatus.Few,
    };

    private bool AreServed(ImmutableArray<DiscoveredModelFile> files, Hash256? except = null) =>
        !files.IsEmpty && store.Models.List().Any(local =>
        local.InPlace && local.Key.Model != except && local.Files.Length >= files.Length
        && ModelSymlinkFolders.ListSourcePaths(state, local).IsSupersetOf(files.Select(file => file.FullPath)));

    private static bool HasSameName(ModelCommit commit, DiscoveredModel model) =>
        commit.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase);

    private static bool HasSameSize(CatalogueEntry entry, DiscoveredModel model) =>
        entry.Bytes == model.Bytes && entry.Files == model.Files.Length;

    [LoggerMessage(2338, LogLevel.Information, "{Model} looks lost; adopt waits for the other nodes to connect")]
    private partial void LogWaiting(string model);
}

/// <summary>How well the network has replicated a model found on this machine.</summary>
public enum SharingStatus
{
    /// <summary>The network has no complete replica.</summary>
    Missing,
    /// <summary>The network has fewer copies than its target.</summary>
    Few,
    /// <summary>The network has enough copies.</summary>
    Safe,
    /// <summary>This node already shares the model.</summary>
    Shared,
    /// <summary>This node has proposed the model for the catalogue, but no curator has accepted it.</summary>
    Proposed,
}

/// <summary>The replication status in the network of one model found on this machine.</summary>
/// <param name="Sharing">The overall status.</param>
/// <param name="Entry">The catalogued model that it matches in full or in part; null if there is none.</param>
/// <param name="Copies">Replicas of the least replicated slice that count towards the target.</param>
/// <param name="Target">Target number of replicas.</param>
/// <param name="IsPartial">Whether the catalogued model has files that are not present locally.</param>
/// <param name="IsTooSmall">Whether the files are not lost, and complete no slice even with small files.</param>
public sealed record DiscoveredModelStatus(
    SharingStatus Sharing, CatalogueEntry? Entry, int Copies, int Target, bool IsPartial, bool IsTooSmall);
