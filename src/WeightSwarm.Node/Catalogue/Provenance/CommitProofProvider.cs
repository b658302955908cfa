using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>A verified proof that a model's files belong to a Git commit, checked hash by hash.</summary>
public sealed record VerifiedCommitProof(GitCommitProof Proof, VerifiedCommit Chain);

/// <summary>The result of verifying that a model's files match the Git commit named as its revision.</summary>
/// <param name="Proof">The verified proof, or null if there is none.</param>
/// <param name="Compared">The result of comparing the files.</param>
/// <param name="Problem">Why the proof is unavailable or invalid; empty if it is valid or never existed.</param>
public sealed record CommitProofResult(VerifiedCommitProof? Proof, CommitComparisonResult Compared, string Problem)
{
    /// <summary>Whether the model has a commit proof, but it is invalid.</summary>
    public bool IsRejected { get; init; }

    /// <summary>Creates the result for a proof that is absent or unavailable.</summary>
    public static CommitProofResult CreateUnavailable(string problem) =>
        new(null, new CommitComparisonResult(0, 0, ""), problem);

    /// <summary>Creates the result for an invalid proof.</summary>
    public static CommitProofResult Reject(string problem) => CreateUnavailable(problem) with { IsRejected = true };
}

/// <summary>
/// Gets commit proofs (the Git objects that tie a model's files to a commit) from this node or its peers, and verifies
/// them before use. An invalid proof is neither stored nor passed on, and the model is treated as having none.
/// </summary>
public sealed partial class CommitProofProvider(PeerMetadataFetcher fetcher, ILogger<CommitProofProvider> log)
{
    // Keyed by proof and entry, because a proof that is invalid for one model may be valid for another.
    private readonly ConcurrentDictionary<(Hash256 Proof, Hash256 Model, string Revision), string> _rejected = new();

    /// <summary>
    /// Verifies a model's local files against its commit proof, which is fetched from <paramref name="holders"/> if
    /// needed. For the other parameters, see <see cref="GitCommitFileVerifier.Run"/>.
    /// </summary>
    public async Task<CommitProofResult> VerifyAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, Func<ManifestFile, string?> getPath,
        bool isHashed, CancellationToken cancellation)
    {
        if (content.Entry.ProofHash is null) return CommitProofResult.CreateUnavailable("");
        var proof = await GetAsync(content, holders, cancellation);
        if (proof is not null)
        {
            var compared = await Task.Run(
                () => GitCommitFileVerifier.Run(proof.Chain, getPath, isHashed, cancellation), cancellation);
            if (compared.Fault.Length == 0) return new CommitProofResult(proof, compared, "");
            Reject(content.Entry, compared.Fault);
        }
        return FindRejection(content.Entry) is { } rejection
            ? CreateInvalidResult(rejection)
            : CommitProofResult.CreateUnavailable("no reachable node currently has the model's Git commit proof");
    }

    /// <summary>Gets and verifies a model's commit proof; null if no valid one is available.</summary>
    public async Task<VerifiedCommitProof?> GetAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var entry = content.Entry;
        if (entry.ProofHash is not { } hash || FindRejection(entry) is not null) return null;
        VerifiedCommitProof? found = null;
        await fetcher.GetAsync(hash, GitCommitProof.MaxBytes, holders, cancellation, bytes =>
        {
            (found, var problem) = Check(bytes, entry.Revision, content.CommitManifest);
            if (found is null) Reject(entry, problem);
            return found is not null;
        });
        return found;
    }

    /// <summary>Returns why an entry's commit proof was rejected; null if it was not.</summary>
    public string? FindRejection(CatalogueEntry entry) =>
        entry.ProofHash is { } hash ? _rejected.GetValueOrDefault((hash, entry.ModelId, entry.Revision)) : null;

    /// <summary>Parses a commit proof and verifies it against a manifest. On failure, returns the reason.</summary>
    public static (VerifiedCommitProof? Proof, string Problem) Check(byte[] bytes, string revision, Manifest manifest)
    {
        if (GitCommitProof.Parse(bytes) is not { } proof) return (null, "its Git objects are malformed");
        var (chain, problem) = GitCommitProofVerifier.Verify(proof, revision, manifest);
        return chain is null ? (null, problem) : (new VerifiedCommitProof(proof, chain), "");
    }

    /// <summary>
    /// Verifies that files in a folder match their Git commit, using the proof in <paramref name="bytes"/>. The caller
    /// must have just checked the files against the manifest's hashes.
    /// </summary>
    public static CommitProofResult CheckFiles(
        byte[] bytes, ModelContent content, IEnumerable<ManifestFile> files, string folder,
        CancellationToken cancellation)
    {
        var (proof, problem) = Check(bytes, content.Entry.Revision, content.CommitManifest);
        if (proof is null) return CreateInvalidResult(problem);
        var paths = files.ToDictionary(file => file.Path, file => Path.Combine(folder, file.Path));
        var compared = GitCommitFileVerifier.Run(
            proof.Chain, file => paths.GetValueOrDefault(file.Path), isHashed: true, cancellation);
        return compared.Fault.Length == 0 ? new CommitProofResult(proof, compared, "")
            : CreateInvalidResult(compared.Fault) with { Compared = compared };
    }

    /// <summary>
    /// Verifies files that a stranger sent: each must be readable and be the commit's own, and not its Git LFS pointer.
    /// The caller must have just checked the files against the manifest's hashes.
    /// </summary>
    public static CommitProofResult CheckFilesStrictly(
        byte[] bytes, string revision, IReadOnlyCollection<ManifestFile> files, string folder,
        CancellationToken cancellation)
    {
        var (proof, problem) = Check(bytes, revision, Manifest.FromFiles(files));
        if (proof is null) return CreateInvalidResult(problem);
        string GetPath(ManifestFile file) => Path.Combine(folder, file.Path);
        var compared = GitCommitFileVerifier.Run(proof.Chain, GetPath, isHashed: true, cancellation);
        if (compared.Fault.Length > 0) return CreateInvalidResult(compared.Fault);
        if (compared.Files < files.Count) throw new IOException($"a file in '{folder}' cannot be read");
        return GitCommitFileVerifier.FindLfsPointer(proof.Chain, GetPath) is { } pointer
            ? CommitProofResult.Reject($"'{pointer.Path}' is a Git LFS pointer instead of the file")
            : new CommitProofResult(proof, compared, "");
    }

    private static CommitProofResult CreateInvalidResult(string reason) =>
        CommitProofResult.Reject($"the model's Git commit proof is invalid: {reason}");

    private void Reject(CatalogueEntry entry, string problem)
    {
        if (_rejected.TryAdd((entry.ProofHash!.Value, entry.ModelId, entry.Revision), problem))
            LogRejected(entry.Model, problem);
    }

    [LoggerMessage(
        2501, LogLevel.Warning, "Rejected the proof that the files of {Model} match their Git commit: {Problem}")]
    private partial void LogRejected(string model, string problem);
}
