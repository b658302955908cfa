using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Git commits and their trees in a scratch folder, which is deleted on disposal.</summary>
public sealed class FetchedCommits : IDisposable
{
    private readonly ScratchGitRepository _repository;

    internal FetchedCommits(ScratchGitRepository repository) => _repository = repository;

    /// <summary>Builds the proof of some files of a commit (40 hex digits).</summary>
    /// <exception cref="GitException">The commit was not fetched, or is too large.</exception>
    // Hugging Face serves a symbolic link as the blob that git stores for it.
    public Task<GitCommitProof> GatherAsync(
        string commit, IReadOnlyList<string> paths, CancellationToken cancellation) =>
        Task.Run(() => GitCommitFetcher.Gather(_repository, commit, paths, followsLinks: false), cancellation);

    /// <inheritdoc/>
    public void Dispose() => _repository.Dispose();
}
