using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Adds a commit proof (evidence that the files belong to a git commit) to a catalogue entry created without one, by an
/// older version or while the commit was unavailable. Only the entry's author can do this.
/// </summary>
internal sealed class GitCommitProofBackfiller(
    DaemonOptions options, WebSeedRegistry origins, SigningKeySelector keys, CatalogueService catalogue,
    ModelMetadataProvider contents, IStoredModelSource held, ContentAddressedStore store, SwarmHandle swarm,
    Clock clock)
{
    private readonly CommitFetcher _commits = new(options, origins, clock);

    /// <summary>
    /// Adds the missing commit proof to a model's catalogue entry. The commit is fetched from the server that the model
    /// is being added from. Returns a note for the user, or an empty string.
    /// </summary>
    public async Task<string> AddAsync(
        HuggingFaceAddPlan plan, HuggingFaceConnection access, CancellationToken cancellation)
    {
        if (plan.Known is not { ProofHash: null } entry ||
            GitCommitProofVerifier.GetCommitId(entry.Revision) is not { } commit) return "";
        using var key = await keys.FindForModelAsync(entry.Model, cancellation);
        if (key is null || !(await catalogue.GetAuthorsAsync(entry, cancellation)).Contains(key.Author.Id)) return "";
        var holders = await swarm.GetHoldersAsync(entry.ModelId, cancellation);
        var (content, problem) = await contents.GetAsync(entry, holders, cancellation);
        if (content is null) return CommitProofCreationResult.None(problem).Note;
        var folder = Directory.CreateTempSubdirectory("weightswarm-git-").FullName;
        try
        {
            var proof = await _commits.FetchAsync(
                access, entry.Model, commit, [.. content.Manifest.Files.Select(file => file.Path)],
                folder, _ => { }, cancellation);
            var stored = await Task.Run(
                () => CommitProofCreationResult.VerifyAndStore(
                    proof, entry.Revision, content.Manifest,
                    LocalModelFileLocator.CreatePathResolver(held, entry.ModelId),
                    isHashed: false, store, cancellation),
                cancellation);
            if (stored.Hash is not null)
                await catalogue.WriteAsync(key, entry with { ProofHash = stored.Hash }, cancellation);
            return stored.Note;
        }
        catch (Exception e) when (e is GitException or IOException or UnauthorizedAccessException)
        {
            return CommitProofCreationResult.None(e.Message).Note;
        }
    }
}
