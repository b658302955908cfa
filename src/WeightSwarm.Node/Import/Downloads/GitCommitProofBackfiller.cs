using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Adds a commit proof (evidence that the files belong to a git commit) to a catalogue entry created without one, by an
/// older version or while the commit was unavailable. Only the entry's author can do this.
/// </summary>
internal sealed class GitCommitProofBackfiller(
    CommitFetcher commits, GitCommitProofBuilder proofs, CatalogueService catalogue, ModelContentProvider contents,
    IStoredModelSource storedModels)
{
    /// <summary>
    /// Adds the missing commit proof to a model's catalogue entry. The commit is fetched from the server that the model
    /// is being added from. Returns a note for the user, or an empty string.
    /// </summary>
    public async Task<string> AddAsync(
        CatalogueEntry entry, HuggingFaceConnection access, CancellationToken cancellation)
    {
        if (entry.ProofHash is not null || GitCommitProofVerifier.GetCommitId(entry.Revision) is null
            || !await catalogue.IsAuthorAsync(entry, cancellation)) return "";
        var (content, problem) = await contents.GetAsync(entry, cancellation);
        if (content is null) return GitCommitProofBuilder.None(problem).Note;
        // The resolver checks that the disk responds, so it is created after the fetch, just before the first read.
        Func<ManifestFile, string?>? resolve = null;
        var folder = Directory.CreateTempSubdirectory("weightswarm-git-").FullName;
        var (hash, note) = await proofs.BuildAsync(
            entry.Revision, content.Manifest,
            (commit, paths, ended) =>
                commits.FetchAsync(access, entry.Repository, commit, paths, folder, _ => { }, ended),
            file => (resolve ??= LocalModelFileLocator.CreatePathResolver(storedModels, entry.ModelId))(file),
            isHashed: false, cancellation);
        if (hash is not null) await catalogue.TryAmendAsync(entry with { ProofHash = hash }, cancellation);
        return note;
    }
}
