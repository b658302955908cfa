using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>Gets a Git commit and the trees that lead to the given files.</summary>
/// <exception cref="GitException">They are unavailable.</exception>
public delegate Task<GitCommitProof> CommitProofSource(
    string commit, IReadOnlyList<string> paths, CancellationToken cancellation);

/// <summary>Builds commit proofs: the Git objects that tie a model's files to the commit in its revision.</summary>
public sealed class GitCommitProofBuilder(ContentAddressedStore store)
{
    /// <summary>
    /// Checks that every local file of a model matches its Git commit and, if so, stores the objects that prove it.
    /// Returns the proof's hash, or null, and a note for the user, which is empty if the revision is not a commit.
    /// <paramref name="getPath"/> returns the path of a complete local file, or null. <paramref name="isHashed"/> means
    /// that the files have just been verified against the manifest's SHA-256.
    /// </summary>
    /// <exception cref="VolumeNotRespondingException">The source works on a disk that hangs.</exception>
    public async Task<(Hash256? Hash, string Note)> BuildAsync(
        string revision, Manifest manifest, CommitProofSource source, Func<ManifestFile, string?> getPath,
        bool isHashed, CancellationToken cancellation)
    {
        if (GitCommitProofVerifier.GetCommitId(revision) is not { } commit) return (null, "");
        try
        {
            var proof = await source(commit, [.. manifest.Files.Select(file => file.Path)], cancellation);
            return await Task.Run(
                () => VerifyAndStore(proof, revision, manifest, getPath, isHashed, cancellation), cancellation);
        }
        catch (Exception e) when (e is GitException || IsFileError(e))
        {
            return None(e.Message);
        }
    }

    private static bool IsFileError(Exception e) => Disk.IsError(e) && e is not VolumeNotRespondingException;

    /// <summary>Creates the result for a proof that could not be built, although no mismatch was found.</summary>
    public static (Hash256? Hash, string Note) None(string reason) => (null, $"saved no Git commit proof: {reason}");

    private (Hash256? Hash, string Note) VerifyAndStore(
        GitCommitProof proof, string revision, Manifest manifest, Func<ManifestFile, string?> getPath, bool isHashed,
        CancellationToken cancellation)
    {
        var bytes = proof.ToBytes();
        if (bytes.Length > GitCommitProof.MaxBytes)
            return None($"the commit's Git objects are too large ({bytes.Length} bytes)");
        var (found, problem) = CommitProofProvider.Check(bytes, revision, manifest);
        if (found is null) return Mismatch(problem);
        var compared = GitCommitFileVerifier.Run(found.Chain, getPath, isHashed, cancellation);
        if (compared.Fault.Length > 0) return Mismatch(compared.Fault);
        if (compared.LfsPointer is not null)
            return (store.Put(bytes), $"warning: saved the proof of commit {found.Chain.Id}, but {compared.Problem}");
        var needed = isHashed ? manifest.Files.Length : found.Chain.Files.Count(file => !file.IsPointer);
        return compared.Files == needed
            ? Saved(store.Put(bytes), found.Chain.Id)
            : None($"{needed - compared.Files} of the model's files are missing or incomplete on this node");
    }

    /// <summary>Creates the result for a proof that has been stored.</summary>
    public static (Hash256? Hash, string Note) Saved(Hash256 hash, string commit) =>
        (hash, $"saved a proof that all files match Git commit {commit}");

    /// <summary>Creates the warning for files that differ from their commit, which is worse than an outage.</summary>
    public static (Hash256? Hash, string Note) Mismatch(string reason) => (null, $"warning: {None(reason).Note}");
}
