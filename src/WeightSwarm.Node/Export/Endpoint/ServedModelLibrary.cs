using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// The models that tools can load through this node: every catalogued model, whether held here or not. Caches the file
/// lists of the most recently requested ones. Thread-safe.
/// </summary>
internal sealed class ServedModelLibrary(
    SwarmCoreWorkQueue inbox, ReplicaTable table, ModelMetadataProvider contents, CommitProofProvider proofs)
{
    private const int MaxCached = 16;

    // The commit proof only gives small files their Hugging Face ids, which is not worth a long wait.
    private static readonly TimeSpan _proofTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly LinkedList<ServedModelRevision> _cache = new();

    internal Task<ImmutableArray<ModelReplicationSnapshot>> GetCatalogueAsync(CancellationToken cancellation) =>
        inbox.QueryAsync(core => core?.View?.Models ?? [], cancellation);

    /// <summary>Returns a model's revisions, newest first; never empty.</summary>
    /// <exception cref="ModelEndpointException">There is no such model.</exception>
    internal async Task<IReadOnlyList<CataloguedRevision>> GetRevisionsAsync(
        string model, CancellationToken cancellation)
    {
        var revisions = CataloguedRevision.FindAll(model, await GetCatalogueAsync(cancellation));
        return revisions.Count > 0 ? revisions : throw ModelEndpointException.ModelNotFound(model);
    }

    /// <summary>Opens a revision and lists its files.</summary>
    /// <exception cref="ModelEndpointException">The revision does not exist, or no reachable node has its file
    /// list.</exception>
    internal async Task<ServedModelRevision> OpenAsync(string model, string revision, CancellationToken cancellation)
    {
        var named = CataloguedRevision.Find(await GetRevisionsAsync(model, cancellation), revision)
            ?? throw ModelEndpointException.RevisionNotFound(model, revision);
        if (FindCached(named) is { } cached) return cached;
        var files = new SortedDictionary<string, ServedModelFile>(StringComparer.Ordinal);
        var (isComplete, reason) = (true, "");
        // Local entries come first, so they win when several entries have the same file.
        foreach (var entry in named.Entries.OrderByDescending(entry => table.GetContent(entry.ModelId) is not null))
        {
            var holders = await inbox.QueryAsync(
                core => ModelSourcePeerFinder.GetHolders(core, entry.ModelId), cancellation);
            var (content, problem) = table.FindShared(entry)?.Content is { } local
                ? (local, "") : await contents.GetAsync(entry, holders, cancellation);
            if (content is null) (isComplete, reason) = (false, problem);
            else foreach (var file in await GetFilesAsync(content, holders, cancellation))
                files.TryAdd(file.File.Path, file);
        }
        if (files.Count == 0)
            throw ModelEndpointException.Unavailable(
                $"{named.Model}: {reason}; `weightswarm why {ShellQuoting.Quote(named.Model)}` shows which nodes " +
                $"hold it");
        var served = new ServedModelRevision(named, files, isComplete);
        if (isComplete) AddToCache(served);
        return served;
    }

    /// <summary>
    /// Returns a catalogued model's files in manifest order, asking <paramref name="holders"/> for its commit proof if
    /// necessary.
    /// </summary>
    internal async Task<IEnumerable<ServedModelFile>> GetFilesAsync(
        ValidatedModelMetadata content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var proof = await TryGetProofAsync(content, holders, cancellation);
        return proof is null
            ? Enumerable.Range(0, content.Manifest.Files.Length)
                .Select(i => ServedModelFile.CreateWithoutProof(content, i))
            : proof.Chain.Files.Select((file, i) => new ServedModelFile(content, i, file.Id, file.IsPointer));
    }

    private async Task<VerifiedCommitProof?> TryGetProofAsync(
        ValidatedModelMetadata content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(_proofTimeout);
        try
        {
            return await proofs.GetAsync(content, holders, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private ServedModelRevision? FindCached(CataloguedRevision named)
    {
        lock (_lock)
        {
            var found = _cache.FirstOrDefault(cached => IsSame(cached.Revision.Entries, named.Entries));
            if (found is null) return null;
            _cache.Remove(found);
            _cache.AddFirst(found);
            return found;
        }
    }

    private void AddToCache(ServedModelRevision served)
    {
        lock (_lock)
        {
            _cache.AddFirst(served);
            if (_cache.Count > MaxCached) _cache.RemoveLast();
        }
    }

    private static bool IsSame(ImmutableArray<Entry> left, ImmutableArray<Entry> right) =>
        left.Select(GetCacheKey).SequenceEqual(right.Select(GetCacheKey));

    // A commit proof may be added later, and another network may slice the model differently.
    private static (Hash256 Model, Hash256? Proof, int PiecesPerSlice) GetCacheKey(Entry entry) =>
        (entry.ModelId, entry.ProofHash, entry.PiecesPerSlice);
}
