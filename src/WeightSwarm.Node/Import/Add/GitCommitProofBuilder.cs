using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Builds the proof that a model's files belong to the commit named as its revision. If no proof is available, the
/// model is added without one.
/// </summary>
internal sealed class GitCommitProofBuilder(ContentAddressedStore store)
{
    /// <summary>
    /// Builds and stores the proof that the files in <paramref name="root"/> match their Git commit. Returns an empty
    /// result if the revision is not a Git commit.
    /// </summary>
    public async Task<CommitProofCreationResult> BuildAsync(
        AddModelRequest request, string root, string revision, HashedModel model, CancellationToken cancellation)
    {
        if (GitCommitProofVerifier.GetCommitId(revision) is not { } commit)
            return new CommitProofCreationResult(null, "");
        try
        {
            var proof = await GatherAsync(request, root, commit, model, cancellation);
            if (proof is null)
                return CommitProofCreationResult.None(
                    "the folder is not a git clone, so there is no commit to verify against");
            var paths = model.Files.ToDictionary(file => file.Path, file => file.FullPath, StringComparer.Ordinal);
            return await Task.Run(
                () => CommitProofCreationResult.VerifyAndStore(
                    proof, revision, model.Manifest, file => paths[file.Path], isHashed: true, store, cancellation),
                cancellation);
        }
        catch (Exception e) when (e is GitException or IOException or UnauthorizedAccessException)
        {
            return CommitProofCreationResult.None(e.Message);
        }
    }

    private static async Task<GitCommitProof?> GatherAsync(
        AddModelRequest request, string root, string commit, HashedModel model, CancellationToken cancellation)
    {
        string[] paths = [.. model.Files.Select(file => file.Path)];
        if (request.FetchProof is { } fetch) return await fetch(commit, paths, cancellation);
        return GitCloneReader.FindObjectsFolder(root) is { } objects
            ? await Task.Run(() => GitCommitFetcher.Read(objects, commit, paths), cancellation)
            : null;
    }
}
