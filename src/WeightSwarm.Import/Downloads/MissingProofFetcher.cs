using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Downloads;

/// <summary>Adds a commit proof to an entry that an older version, or an unavailable commit, left without.</summary>
public sealed class MissingProofFetcher(
    CommitFetcher commits, GitCommitProofBuilder proofs, CatalogueService catalogue, ModelContentProvider contents,
    IStoredModelSource storedModels, ContentAddressedStore store)
{
    /// <summary>Whether an entry names a commit, has no proof, and is this node's to change.</summary>
    private async Task<bool> IsMissingAsync(CatalogueEntry entry, CancellationToken cancellation) =>
        entry.ProofHash is null && GitCommitProofVerifier.GetCommitId(entry.Revision) is not null
        && await catalogue.IsAuthorAsync(entry, cancellation);

    /// <summary>Adds the proof if it is missing. Returns a note for the user, or an empty string.</summary>
    internal async Task<string> AddAsync(
        CatalogueEntry entry, HuggingFaceConnection access, CancellationToken cancellation)
    {
        if (!await IsMissingAsync(entry, cancellation)) return "";
        var (content, problem) = await contents.GetAsync(entry, cancellation);
        if (content is null) return GitCommitProofBuilder.None(problem).Note;
        // The resolver checks that the disk responds, so it is created after the fetch, just before the first read.
        Func<ManifestFile, string?>? resolve = null;
        var folder = GitCommitFetcher.CreateTemporaryFolder();
        // Git removes the folder only if it gets as far as using it.
        using var cleanup = new DisposeAction(() => ScratchFiles.DeleteFolder(folder));
        var (hash, note) = await proofs.BuildAsync(
            entry.Revision, content.CommitManifest,
            (commit, paths, ended) =>
                commits.FetchAsync(access, entry.Repository, commit, paths, folder, _ => { }, ended),
            file => (resolve ??= LocalModelFileLocator.CreatePathResolver(storedModels, content, store))(file),
            isHashed: false, cancellation);
        if (hash is not null) await catalogue.TryAmendAsync(entry.GetStored(), AddProof, cancellation);
        return note;

        CatalogueEntry AddProof(CatalogueEntry current) => entry.Attachment is { } attached
            ? current.Attach([attached with { ProofHash = hash }]) : current with { ProofHash = hash };
    }
}
