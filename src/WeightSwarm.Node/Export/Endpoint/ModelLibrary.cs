using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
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
internal sealed class ModelLibrary(
    SwarmInbox inbox, CustodyTable custody, ModelContents contents, CommitProofs proofs)
{
    private const int MaxKept = 16;

    // The commit proof only gives small files their Hugging Face ids, which is not worth a long wait.
    private static readonly TimeSpan ProofWait = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly LinkedList<ServedRevision> _kept = new();

    /// <summary>Returns every catalogued model.</summary>
    internal Task<ImmutableArray<ModelView>> CatalogueAsync(CancellationToken cancellation) =>
        inbox.AskAsync(core => core?.View?.Models ?? [], cancellation);

    /// <summary>Returns a model's revisions, newest first; never empty.</summary>
    /// <exception cref="LoadRefusal">There is no such model.</exception>
    internal async Task<IReadOnlyList<CataloguedRevision>> RevisionsAsync(string model, CancellationToken cancellation)
    {
        var revisions = CataloguedRevision.Of(model, await CatalogueAsync(cancellation));
        return revisions.Count > 0 ? revisions : throw LoadRefusal.NoModel(model);
    }

    /// <summary>Opens a revision and lists its files.</summary>
    /// <exception cref="LoadRefusal">The revision does not exist, or no reachable node has its file list.</exception>
    internal async Task<ServedRevision> OpenAsync(string model, string revision, CancellationToken cancellation)
    {
        var named = CataloguedRevision.Find(await RevisionsAsync(model, cancellation), revision)
            ?? throw LoadRefusal.NoRevision(model, revision);
        if (Kept(named) is { } kept) return kept;
        var files = new SortedDictionary<string, ServedFile>(StringComparer.Ordinal);
        var (isWhole, why) = (true, "");
        // Local entries come first, so they win when several entries have the same file.
        foreach (var entry in named.Entries.OrderByDescending(entry => custody.ContentOf(entry.ModelId) is not null))
        {
            var holders = await inbox.AskAsync(core => SourcePeers.Holders(core, entry.ModelId), cancellation);
            var (content, problem) = custody.FindShared(entry)?.Content is { } here
                ? (here, "") : await contents.GetAsync(entry, holders, cancellation);
            if (content is null) (isWhole, why) = (false, problem);
            else foreach (var file in await FilesOfAsync(content, holders, cancellation))
                files.TryAdd(file.File.Path, file);
        }
        if (files.Count == 0)
            throw LoadRefusal.NotNow(
                $"{named.Model}: {why}; see `weightswarm why {ShellText.Word(named.Model)}` for who holds it");
        var served = new ServedRevision(named, files, isWhole);
        if (isWhole) Keep(served);
        return served;
    }

    /// <summary>
    /// Returns a catalogued model's files in manifest order, asking <paramref name="holders"/> for its commit proof if
    /// necessary.
    /// </summary>
    internal async Task<IEnumerable<ServedFile>> FilesOfAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var proof = await ProofOfAsync(content, holders, cancellation);
        return proof is null
            ? Enumerable.Range(0, content.Manifest.Files.Length).Select(i => ServedFile.Unproven(content, i))
            : proof.Chain.Files.Select((file, i) => new ServedFile(content, i, file.Id, file.IsPointer));
    }

    private async Task<CheckedProof?> ProofOfAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(ProofWait);
        try
        {
            return await proofs.GetAsync(content, holders, patience.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private ServedRevision? Kept(CataloguedRevision named)
    {
        lock (_lock)
        {
            var found = _kept.FirstOrDefault(kept => IsSame(kept.Named.Entries, named.Entries));
            if (found is null) return null;
            _kept.Remove(found);
            _kept.AddFirst(found);
            return found;
        }
    }

    private void Keep(ServedRevision served)
    {
        lock (_lock)
        {
            _kept.AddFirst(served);
            if (_kept.Count > MaxKept) _kept.RemoveLast();
        }
    }

    private static bool IsSame(ImmutableArray<Entry> left, ImmutableArray<Entry> right) =>
        left.Select(Mark).SequenceEqual(right.Select(Mark));

    // A commit proof may be added later, and another network may slice the model differently.
    private static (Hash256 Model, Hash256? Proof, int PiecesPerSlice) Mark(Entry entry) =>
        (entry.ModelId, entry.ProofHash, entry.PiecesPerSlice);
}
