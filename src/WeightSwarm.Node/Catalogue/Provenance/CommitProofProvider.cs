using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>The authentic proof of a model's Git commit. The model's files may still contradict it.</summary>
public sealed record VerifiedCommitProof(GitCommitProof Proof, VerifiedCommit Chain);

/// <summary>The result of verifying that a model's files match the Git commit named as its revision.</summary>
/// <param name="Proof">The commit's proof, or null if there is none.</param>
/// <param name="Compared">The result of comparing the files.</param>
/// <param name="Problem">What is wrong with the proof or a file; empty if nothing is, or no proof ever existed.</param>
public sealed record CommitProofResult(VerifiedCommitProof? Proof, CommitComparisonResult Compared, string Problem)
{
    /// <summary>Whether the model has a commit proof, but it is invalid or a file contradicts it.</summary>
    public bool IsRejected { get; init; }

    /// <summary>Creates the result for a proof that is absent or unavailable.</summary>
    public static CommitProofResult CreateUnavailable(string problem) => new(null, new(0, 0), problem);

    /// <summary>Creates the result for an invalid proof.</summary>
    public static CommitProofResult Reject(string problem) => CreateUnavailable(problem) with { IsRejected = true };

    /// <summary>Creates the result of a comparison.</summary>
    public static CommitProofResult Create(VerifiedCommitProof? proof, CommitComparisonResult compared) =>
        new(proof, compared, compared.Problem) { IsRejected = !compared.Mismatches.IsEmpty };
}

/// <summary>
/// Gets commit proofs (the Git objects that tie a model's files to a commit) from this node or its peers, and remembers
/// how files compared with them. A proof that is malformed or of another commit is rejected, and the model is treated
/// as having none. One that a file contradicts is stored and passed on, because it is the evidence. Thread-safe.
/// </summary>
public sealed partial class CommitProofProvider(PeerMetadataFetcher fetcher, ILogger<CommitProofProvider> log)
{
    private const int MaxPassedFiles = 20_000;

    private readonly ConcurrentDictionary<Claim, string> _rejected = new(), _contradicted = new();

    // Keyed by model, because a manifest's SHA-256 is only a claim about the bytes in its torrent.
    private readonly ConcurrentDictionary<(Hash256 Model, CommitFileMatch File), CommitFileStatus>
        _passed = new(), _failed = new();

    /// <summary>The number of commits that are known to contradict their proofs. It never falls.</summary>
    public int ContradictedCommits => _contradicted.Count;

    /// <summary>
    /// Verifies a model's local files against its commit proof, which is fetched from <paramref name="holders"/> if
    /// needed. <paramref name="getPath"/> returns the path of a complete local file, or null.
    /// <paramref name="files"/> limits the check. See also <see cref="Compare"/>.
    /// </summary>
    public async Task<CommitProofResult> VerifyAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, Func<ManifestFile, string?> getPath,
        bool isHashed, CancellationToken cancellation, IEnumerable<ManifestFile>? files = null)
    {
        if (await GetAsync(content, holders, cancellation) is not { } proof) return DescribeMissing(content.Commit);
        var matches = files is null ? proof.Chain.Files : proof.Chain.Files.IntersectBy(files, match => match.File);
        return CommitProofResult.Create(proof, await Task.Run(
            () => Compare(content.Commit, matches, GetParts, isHashed, cancellation), cancellation));

        IReadOnlyList<string> GetParts(ManifestFile file) => getPath(file) is { } path ? [path] : [];
    }

    /// <summary>
    /// Compares local files with their commit, and remembers the results. <paramref name="getParts"/> returns the paths
    /// that make up a file. <paramref name="isHashed"/> means that they have just been verified against the manifest.
    /// </summary>
    public CommitComparisonResult Compare(
        ModelCommit commit, IEnumerable<CommitFileMatch> files, Func<ManifestFile, IReadOnlyList<string>> getParts,
        bool isHashed, CancellationToken cancellation) => GitCommitFileVerifier.Run(files, file =>
        {
            var status = GetStatus(commit, file);
            if (status is CommitFileStatus.Unchecked or CommitFileStatus.Verified)
                status = GitCommitFileVerifier.Compare(file, getParts(file.File), isHashed);
            // A good file in a user's folder says nothing about the bytes in the torrent.
            if (status == CommitFileStatus.Mismatch) Record(commit, file, status);
            return status;
        }, cancellation);

    /// <summary>Gets a model's commit proof; null if no authentic one is available.</summary>
    public async Task<VerifiedCommitProof?> GetAsync(
        ModelContent content, IReadOnlyList<NodeId> holders, CancellationToken cancellation)
    {
        var commit = content.Commit;
        if (commit.ProofHash is not { } hash || FindRejection(commit) is not null) return null;
        VerifiedCommitProof? found = null;
        await fetcher.GetAsync(hash, GitCommitProof.MaxBytes, holders, cancellation, bytes =>
        {
            (found, var problem) = Open(bytes, commit.Revision, content.CommitManifest);
            if (found is null && _rejected.TryAdd(Claim.From(commit), problem)) LogRejected(commit.Model, problem);
            return found is not null;
        });
        if (found?.Chain.Files.FirstOrDefault(file => GetStatus(commit, file) == CommitFileStatus.Mismatch) is { } bad)
            Record(commit, bad, CommitFileStatus.Mismatch);
        return found;
    }

    /// <summary>Returns the result for a commit whose proof <see cref="GetAsync"/> did not supply.</summary>
    public CommitProofResult DescribeMissing(ModelCommit commit)
    {
        if (FindRejection(commit) is { } rejection) return CreateInvalidResult(rejection);
        return CommitProofResult.CreateUnavailable(
            commit.ProofHash is null ? "" : "no reachable node currently has the model's Git commit proof");
    }

    /// <summary>Returns why an entry's proof is not that of its commit; null unless it was rejected.</summary>
    public string? FindRejection(ModelCommit commit) => _rejected.GetValueOrDefault(Claim.From(commit));

    /// <summary>Describes a file that is known to contradict a commit's proof; null if there is none.</summary>
    public string? FindMismatch(ModelCommit commit) => _contradicted.GetValueOrDefault(Claim.From(commit));

    /// <summary>Returns what is known of a preserved file without reading it.</summary>
    public CommitFileStatus GetStatus(ModelCommit commit, CommitFileMatch file) =>
        file.Fault.Length > 0 || _failed.ContainsKey((commit.ModelId, file))
            ? CommitFileStatus.Mismatch : _passed.GetValueOrDefault((commit.ModelId, file));

    /// <summary>Remembers how a preserved file compared with its commit, until the daemon stops.</summary>
    public void Record(ModelCommit commit, CommitFileMatch file, CommitFileStatus status)
    {
        if (status == CommitFileStatus.Mismatch)
        {
            _failed[(commit.ModelId, file)] = status;
            var problem = PlainText.Sanitise(file.DescribeMismatch());
            if (_contradicted.TryAdd(Claim.From(commit), problem)) LogRejected(commit.Model, problem);
            return;
        }
        if (_passed.Count >= MaxPassedFiles) _passed.Clear();
        _passed[(commit.ModelId, file)] = status;
    }

    /// <summary>Parses a proof, which must be that of the revision. On failure, returns the reason.</summary>
    public static (VerifiedCommitProof? Proof, string Problem) Open(byte[] bytes, string revision, Manifest manifest) =>
        Parse(bytes, proof => GitCommitProofVerifier.Match(proof, revision, manifest));

    /// <summary>Like <see cref="Open"/>, but also fails if the manifest contradicts the proof.</summary>
    public static (VerifiedCommitProof? Proof, string Problem) Check(
        byte[] bytes, string revision, Manifest manifest) =>
        Parse(bytes, proof => GitCommitProofVerifier.Verify(proof, revision, manifest));

    /// <summary>
    /// Verifies some of a manifest's files against the proof in <paramref name="bytes"/>, without a daemon. The caller
    /// must have just checked those that have a path against the manifest's hashes.
    /// </summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static CommitProofResult CheckFiles(
        byte[] bytes, string revision, Manifest manifest, IEnumerable<ManifestFile> files,
        Func<ManifestFile, string?> getPath, CancellationToken cancellation)
    {
        var (proof, problem) = Open(bytes, revision, manifest);
        if (proof is null) return CreateInvalidResult(problem);
        var chain = proof.Chain with { Files = [.. proof.Chain.Files.IntersectBy(files, match => match.File)] };
        return CommitProofResult.Create(proof, GitCommitFileVerifier.Run(chain, getPath, isHashed: true, cancellation));
    }

    /// <summary>Verifies all files of a download; see the other overload.</summary>
    public static CommitProofResult CheckFiles(
        byte[] bytes, string revision, IReadOnlyCollection<ManifestFile> files, string folder,
        CancellationToken cancellation) => CheckFiles(
            bytes, revision, Manifest.FromFiles(files), files, file => Path.Combine(folder, file.Path), cancellation);

    private static (VerifiedCommitProof? Proof, string Problem) Parse(
        byte[] bytes, Func<GitCommitProof, (VerifiedCommit?, string)> verify)
    {
        if (GitCommitProof.Parse(bytes) is not { } proof) return (null, "its Git objects are malformed");
        var (chain, problem) = verify(proof);
        return chain is null ? (null, problem) : (new VerifiedCommitProof(proof, chain), "");
    }

    private static CommitProofResult CreateInvalidResult(string reason) =>
        CommitProofResult.Reject($"the model's Git commit proof is invalid: {reason}");

    [LoggerMessage(
        2501, LogLevel.Warning, "Rejected the proof that the files of {Model} match their Git commit: {Problem}")]
    private partial void LogRejected(string model, string problem);

    // A proof that fails for one list of files may be valid for another.
    private readonly record struct Claim(Hash256? Proof, Hash256 Model, Hash256 Manifest, string Revision)
    {
        public static Claim From(ModelCommit commit) => new(
            commit.ProofHash, commit.ModelId, commit.ManifestHash, commit.Revision);
    }
}
