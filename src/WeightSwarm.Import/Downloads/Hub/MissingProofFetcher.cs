using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Adds a commit proof to an entry that an older version, or an unavailable commit, left without.</summary>
public sealed class MissingProofFetcher(
    CommitFetcher commits, GitCommitProofBuilder proofs, CatalogueService catalogue, ModelContentProvider contents,
    IStoredModelSource storedModels, ContentAddressedStore store)
{
    /// <summary>Whether an entry names a commit, has no proof, and is this node's to change.</summary>
    private async Task<bool> IsMissingAsync(ModelCommit commit, CancellationToken cancellation) =>
        commit.ProofHash is null && GitCommitProofVerifier.GetCommitId(commit.Revision) is not null
        && await catalogue.IsAuthorAsync(commit, cancellation);

    /// <summary>Adds the proof if it is missing. Returns a note for the user, or an empty string.</summary>
    internal async Task<string> AddAsync(
        ModelCommit commit, HubConnection access, CancellationToken cancellation)
    {
        if (!await IsMissingAsync(commit, cancellation)) return "";
        var (content, problem) = await contents.GetAsync(commit, cancellation);
        if (content is null) return GitCommitProofBuilder.None(problem).Note;
        // The resolver checks that the disk responds, so it is created after the fetch, just before the first read.
        Func<ManifestFile, string?>? resolve = null;
        var folder = GitCommitFetcher.CreateTemporaryFolder();
        // Git removes the folder only if it gets as far as using it.
        using var cleanup = new DisposeAction(() => ScratchFiles.DeleteFolder(folder));
        var (hash, note) = await proofs.BuildAsync(
            commit.Revision, content.CommitManifest,
            (id, paths, ended) => commits.FetchAsync(access, commit.Repository, id, paths, folder, _ => { }, ended),
            file => (resolve ??= LocalModelFileLocator.CreatePathResolver(storedModels, content, store))(file),
            isHashed: false, cancellation);
        if (hash is not null)
            await catalogue.TryAmendAsync(commit.Entry, current => commit.Amend(current, proof: hash), cancellation);
        return note;
    }
}
