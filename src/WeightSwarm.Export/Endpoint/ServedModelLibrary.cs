using System.Collections.Concurrent;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// The models that tools can load through this node: every catalogued model, whether held here or not. Caches the file
/// lists of the most recently requested ones. Thread-safe.
/// </summary>
public sealed class ServedModelLibrary(
    SwarmHandle swarm, IReadOnlyReplicaTable table, ModelContentProvider contents, CommitProofProvider proofs,
    AttachmentFetcher attachments, HubFallbackProxy fallback, ContentAddressedStore store, Clock clock)
{
    private const int MaxCached = 16, MaxCombined = 256, FileListRetryMs = 30_000;

    private static readonly TimeSpan _proofRetry = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly LinkedList<CachedRevision> _cache = new();
    private readonly ConcurrentDictionary<string, (ModelRevision Revision, long ExpiresMs)> _combined = new();

    /// <summary>Selects the models to serve from a snapshot that has a view. By default, all of them.</summary>
    internal Func<SwarmSnapshot, ImmutableArray<ModelView>> SelectModels { get; init; } =
        snapshot => snapshot.View!.Models;

    /// <summary>Returns the catalogued models; none before the network's rules have arrived.</summary>
    public async Task<ImmutableArray<ModelView>> GetCatalogueAsync(CancellationToken cancellation) =>
        await swarm.GetSnapshotAsync(cancellation) is { View: not null } snapshot ? SelectModels(snapshot) : [];

    /// <summary>Resolves a request's repository and revision, without reading file lists.</summary>
    public static ResolvedName Resolve(ImmutableArray<ModelView> models, string model, string revision = GitRef.Main)
    {
        var text = $"{model}@{Uri.EscapeDataString(revision)}";
        return ModelReferenceResolver.Resolve(text, CreateScope(models, text));
    }

    /// <summary>Returns a model's revisions, <c>main</c> first and then newest first; never empty.</summary>
    /// <exception cref="ModelEndpointException">There is no such model.</exception>
    internal async Task<IReadOnlyList<ModelRevision>> GetRevisionsAsync(string model, CancellationToken cancellation)
    {
        var main = await MatchAsync(await GetCatalogueAsync(cancellation), model, GitRef.Main, cancellation);
        return [.. main.Revisions.OrderBy(revision => revision.Commit != main.Revision?.Commit)];
    }

    /// <summary>Like <see cref="GetRevisionsAsync"/>, but starts with main's substitute if it has one.</summary>
    internal async Task<IReadOnlyList<ModelRevision>> GetBranchesAsync(string model, CancellationToken cancellation)
    {
        var revisions = await GetRevisionsAsync(model, cancellation);
        var main = revisions[0].IsOffMain ? revisions[0] : await FindAsync(model, GitRef.Main, cancellation);
        return main.Commit == main.BaseCommit ? revisions : [main with { Refs = [] }, .. revisions];
    }

    /// <inheritdoc cref="ModelSourceFinder.SuggestEarlier"/>
    internal async Task<string> SuggestEarlierAsync(ModelCommit commit, CancellationToken cancellation) =>
        ModelSourceFinder.SuggestEarlier(await swarm.GetSnapshotAsync(cancellation), commit);

    /// <summary>Finds a revision of a model, with any weights that it keeps from earlier commits.</summary>
    /// <exception cref="ModelEndpointException">There is no such model or revision.</exception>
    internal async Task<ModelRevision> FindAsync(string model, string revision, CancellationToken cancellation)
    {
        var models = await GetCatalogueAsync(cancellation);
        var name = await MatchAsync(models, model, revision, cancellation);
        var isAmbiguousPrefix = name.Rivals.DistinctBy(one => one.Revision.Split('+')[0]).Count() > 1;
        if (name.Revision is not { } own || isAmbiguousPrefix)
            throw ModelEndpointException.RevisionNotFound(name.Revisions[0], revision);
        if (name.Earlier.IsEmpty) return own;
        var key = own.Model + own.Commit
            + string.Concat(own.Entries.Concat(name.Earlier).Select(one => (one.Id, GetCacheKey(one))));
        if (!_combined.TryGetValue(key, out var combined) || combined.ExpiresMs <= clock.Now.MonotonicMs)
        {
            var read = await contents.ResolveAsync(name.Text, CreateScope(models, name.Text), cancellation);
            if (_combined.Count >= MaxCombined) _combined.Clear();
            _combined[key] = combined =
                (read.Revision!, read.Unread.Length == 0 ? long.MaxValue : clock.Now.MonotonicMs + FileListRetryMs);
        }
        // The hub can complete a selection only under its real commit. GGUF files are forwarded in either case.
        var prefersHub = fallback.IsEnabled && name.FollowsMain
            && own.Best.Completeness == ModelFileSetCompleteness.Selection
            && !combined.Revision.Earlier.Any(one => ServedModelRevision.IsGguf(one.File.Path));
        return prefersHub ? own : combined.Revision;
    }

    private async Task<ResolvedName> MatchAsync(
        ImmutableArray<ModelView> models, string model, string revision, CancellationToken cancellation)
    {
        var name = Resolve(models, model, revision);
        // On Hugging Face, a name without an organisation means one particular model, not any model with that name.
        var isHubName = LegacyModelNames.Resolve(DatasetName.GetId(model)).Contains('/', StringComparison.Ordinal)
            || name.Revisions.SelectMany(one => one.Entries)
                .Any(commit => commit.Aliases.HasName(DatasetName.ToCatalogueName(model)));
        if (name.Revisions.DistinctBy(one => one.Name).Count() != 1 || (fallback.IsEnabled && !isHubName))
            throw ModelEndpointException.ModelNotFound(model);
        if (name is not { FollowsMain: true, Commit: { IsAttached: true } newest }) return name;
        var available = await NameLookup.FindAvailableAsync(
            newest, commit => attachments.IsObtainableAsync(commit, dials: commit == newest, cancellation));
        if (available == newest || available.Model != newest.Model) return name;
        // Another entry's commit may have been made to start like the substitute.
        var earlier = Resolve(models, model, SubstituteCommitId.GetPrefix(available.Id));
        return earlier.Revision?.BaseCommit == available.Id ? earlier : Resolve(models, model, available.Id);
    }

    private static NameScope CreateScope(ImmutableArray<ModelView> models, string text) =>
        ModelReferenceResolver.CreateRequestScope(text, models.Select(model => model.Entry)) with
        {
            GetAddedMs = entry => models.First(model => ReferenceEquals(model.Entry, entry)).AddedMs,
        };

    /// <summary>
    /// Removes each entry whose proof is invalid, withheld or contradicted, if another of its revision has a good one.
    /// Any curator can write a proof's hash, so the hash alone must not outrank a real proof.
    /// </summary>
    public async Task<ImmutableArray<ModelCommit>> RemoveFalseClaimsAsync(
        ImmutableArray<ModelCommit> commits, CancellationToken cancellation)
    {
        foreach (var rivals in commits.Where(commit => commit.ProofHash is not null)
            .GroupBy(commit => (commit.Model, commit.Revision)).Where(same => same.Count() > 1))
        {
            var (unproved, hasValid) = (new List<ModelCommit>(), false);
            foreach (var commit in rivals)
            {
                var (content, proof, _) = await LoadAsync(commit, cancellation);
                var isValid = proof is not null && proofs.FindMismatch(commit) is null;
                hasValid |= isValid;
                if (content is not null && !isValid) unproved.Add(commit);
            }

            if (hasValid) commits = commits.RemoveRange(unproved);
        }

        return commits;
    }

    private async Task<(ModelContent? Content, VerifiedCommitProof? Proof, string Problem)> LoadAsync(
        ModelCommit commit, CancellationToken cancellation)
    {
        var holders = await swarm.GetHoldersAsync(commit.ModelId, cancellation);
        var (content, problem) = !commit.IsAttached && table.FindShared(commit.Entry)?.Content is { } local
            ? (local, "") : await contents.GetAsync(commit, holders, cancellation);
        return (content, content is null ? null : await TryGetProofAsync(content, holders, cancellation), problem);
    }

    /// <summary>Lists a revision's files.</summary>
    /// <exception cref="ModelEndpointException">No reachable node has its file list.</exception>
    internal async Task<ServedModelRevision> OpenAsync(ModelRevision named, CancellationToken cancellation)
    {
        // Files that survive a lost entry are not cached, because its disk may return.
        var survivors = await ListSurvivorsAsync(named, cancellation);
        if (survivors.Count == 0 && FindCached(named) is { } cached) return cached;
        var files = new SortedDictionary<string, ServedModelFile>(StringComparer.Ordinal);
        var (contradicted, missingProofs) = (proofs.ContradictedCommits, new List<Hash256>());
        var trusted = await RemoveFalseClaimsAsync(named.Entries, cancellation);
        // A proof that was only late may arrive.
        var isComplete = named.Entries.Except(trusted)
            .All(one => (proofs.FindRejection(one) ?? proofs.FindMismatch(one)) is not null);
        var reason = "";
        var found = new List<VerifiedCommitProof>();
        var proved = new HashSet<string>(StringComparer.Ordinal);
        foreach (var commit in CommitEntryRanking.OrderAsSources(trusted)
            .ThenBy(commit => table.GetContent(commit.ModelId) is null))
        {
            var (content, proof, problem) = await LoadAsync(commit, cancellation);
            if (content is null)
            {
                (isComplete, reason) = (false, problem);
                continue;
            }
            if (proof is null) AddMissingProof(commit);
            // The proof of another commit with the same files does not show what else this one has.
            if (proof?.Chain.Id == named.BaseCommit) found.Add(proof);
            foreach (var file in GetFiles(content, proof))
                if (proof?.Chain.Id == named.BaseCommit && proved.Add(file.File.Path)) files[file.File.Path] = file;
                else files.TryAdd(file.File.Path, file);
        }
        foreach (var (lost, survivor) in survivors) UseSurvivor(files, lost, survivor);
        if (files.Count == 0)
            throw ModelEndpointException.Unavailable(
                $"{named.Model}: {reason}; `weightswarm why {ShellQuoting.Quote(named.Model)}` shows which nodes " +
                $"hold it");
        var listing = found.Count == 0 ? null
            : new CommitFileListing(found[0].Chain.Commit.Tree, found.SelectMany(proof => proof.Proof.Trees));
        // One entry's proof also binds the files that other entries offer for its commit.
        foreach (var file in files.Values.Where(file => !proved.Contains(file.File.Path)).ToList())
            if (listing?.Match(file.File) is { } expected)
                files[file.File.Path] = file with { Expected = expected };
        foreach (var kept in named.Earlier.Where(one => one.IsListed).GroupBy(one => one.Commit, one => one.File))
        {
            var (content, proof, problem) = await LoadAsync(kept.Key, cancellation);
            if (content is null) throw ModelEndpointException.Unavailable($"{named.Model}: {problem}");
            if (proof is null) AddMissingProof(kept.Key);
            foreach (var file in GetFiles(content, proof).IntersectBy(kept, file => file.File))
                files.TryAdd(file.File.Path, file);
        }
        var served = new ServedModelRevision(named, files, listing);
        if (!isComplete || survivors.Count > 0) return served;
        return AddToCache(new(served, clock.Now, contradicted, missingProofs));

        void AddMissingProof(ModelCommit commit)
        {
            if (commit.ProofHash is { } hash && proofs.FindRejection(commit) is null) missingProofs.Add(hash);
        }
    }

    private async Task<List<(ModelCommit Lost, ModelContent Survivor)>> ListSurvivorsAsync(
        ModelRevision named, CancellationToken cancellation)
    {
        List<(ModelCommit, ModelContent)> found = [];
        if (await swarm.GetSnapshotAsync(cancellation) is not { View: { } view } snapshot) return found;
        foreach (var commit in named.Entries)
        {
            var candidates = SurvivingFileFinder.ListCandidates(snapshot, view.Models, commit);
            candidates.RemoveAll(entry => !SelectModels(snapshot).Any(model => model.Entry.ModelId == entry.ModelId));
            foreach (var survivor in await SurvivingFileFinder.SelectAsync(contents, commit, candidates, cancellation))
                found.Add((commit, survivor));
        }
        return found;
    }

    /// <summary>Reads a lost entry's files from another entry. They keep their commit and its proof.</summary>
    private void UseSurvivor(SortedDictionary<string, ServedModelFile> files, ModelCommit lost, ModelContent survivor)
    {
        foreach (var file in GetFiles(survivor, proof: null))
        {
            var path = file.File.Path;
            if (files.GetValueOrDefault(path) is not { } listed)
            {
                if (survivor.Commit.Id == lost.Id) files[path] = file;
            }
            else if (listed.File == file.File && listed.Content.Entry.ModelId == lost.ModelId)
                files[path] = listed with { Content = file.Content, Index = file.Index, Attached = null };
        }
    }

    /// <summary>
    /// Returns a model's files in manifest order. Requests a missing commit proof from <paramref name="holders"/>.
    /// </summary>
    public async Task<IEnumerable<ServedModelFile>> GetFilesAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, CancellationToken cancellation) =>
        GetFiles(content, await TryGetProofAsync(content, holders, cancellation));

    private IEnumerable<ServedModelFile> GetFiles(ModelContent content, VerifiedCommitProof? proof)
    {
        var stored = content.ForFirstCommit();
        var indexes = content.Manifest.Files.Index().ToDictionary(one => one.Item, one => one.Index);
        return content.CommitManifest.Files.Select((file, at) =>
            new ServedModelFile(stored, indexes.GetValueOrDefault(file, -1), content.Commit, proof?.Chain.Files[at])
            {
                Attached = indexes.ContainsKey(file) ? null : new(file, content.Commit, attachments, clock),
            });
    }

    private async Task<VerifiedCommitProof?> TryGetProofAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        try
        {
            var wait = TimeSpan.FromMilliseconds(swarm.Timings.CommitProofWaitMs);
            return await FetchAsync().WaitAsync(wait, clock.Time, cancellation);
        }
        catch (TimeoutException)
        {
            return null;
        }

        // The fetch outlives the wait, so that a slow proof applies to later requests.
        async Task<VerifiedCommitProof?> FetchAsync()
        {
            using var timeout = new CancellationTokenSource(_proofRetry, clock.Time);
            return await proofs.GetAsync(content, holders, timeout.Token);
        }
    }

    private ServedModelRevision? FindCached(ModelRevision named)
    {
        lock (_lock)
        {
            var found = _cache.FirstOrDefault(cached => IsSame(cached.Served.Revision, named));
            if (found is null) return null;
            _cache.Remove(found);
            if (IsStale(found)) return null;
            _cache.AddFirst(found);
            return found.Served;
        }
    }

    private bool IsStale(CachedRevision cached)
    {
        // Another entry of the commit may have the right file.
        if (cached.Served.Revision.Entries.Length > 1 && cached.Contradicted != proofs.ContradictedCommits) return true;
        var isRetryDue = clock.Now.Since(cached.At) >= _proofRetry.TotalMilliseconds;
        return cached.MissingProofs.Exists(proof => isRetryDue || store.GetSize(proof) is not null);
    }

    /// <summary>Returns the cached instance, so that concurrent first requests end up sharing one.</summary>
    private ServedModelRevision AddToCache(CachedRevision added)
    {
        lock (_lock)
        {
            if (FindCached(added.Served.Revision) is { } cached) return cached;
            _cache.AddFirst(added);
            if (_cache.Count > MaxCached) _cache.RemoveLast();
            return added.Served;
        }
    }

    private static bool IsSame(ModelRevision left, ModelRevision right) =>
        (left.Model, left.Commit) == (right.Model, right.Commit)
        && left.Entries.Select(GetCacheKey).SequenceEqual(right.Entries.Select(GetCacheKey))
        && left.Earlier.SequenceEqual(right.Earlier, (one, other) => one.File == other.File
            && GetCacheKey(one.Commit) == GetCacheKey(other.Commit));

    // A proof may be added later, a commit may be replaced, and another network may slice the model differently.
    private static (Hash256, Hash256?, Hash256?, int) GetCacheKey(ModelCommit commit) =>
        (commit.ModelId, commit.ProofHash, commit.Attachment?.ManifestHash, commit.Entry.PiecesPerSlice);

    private sealed record CachedRevision(
        ServedModelRevision Served, Instant At, int Contradicted, List<Hash256> MissingProofs);
}
