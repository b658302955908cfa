using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>The result of creating a commit proof, the Git objects that tie a model's files to a commit.</summary>
/// <param name="Hash">The hash under which the proof is stored, or null if there is none.</param>
/// <param name="Note">A message for the owner, or empty.</param>
internal sealed record CommitProofCreationResult(Hash256? Hash, string Note)
{
    /// <summary>Creates the result for a proof that could not be built, although no mismatch was found.</summary>
    public static CommitProofCreationResult None(string reason) => new(null, $"saved no Git commit proof: {reason}");

    /// <summary>
    /// Checks that every local file of a model matches its Git commit and, if so, stores the Git objects that prove it.
    /// <paramref name="getPath"/> returns the path of a complete local file, or null. <paramref name="isHashed"/> means
    /// that the files have just been verified against the manifest's SHA-256.
    /// </summary>
    public static CommitProofCreationResult VerifyAndStore(
        GitCommitProof proof, string revision, Manifest manifest, Func<ManifestFile, string?> getPath, bool isHashed,
        ContentAddressedStore store, CancellationToken cancellation)
    {
        var bytes = proof.ToBytes();
        if (bytes.Length > GitCommitProof.MaxBytes)
            return None($"the commit's Git objects are too large ({bytes.Length} bytes)");
        var (found, problem) = CommitProofProvider.Check(bytes, revision, manifest);
        if (found is null) return Mismatch(problem);
        var compared = GitCommitFileVerifier.Run(found.Chain, getPath, isHashed, cancellation);
        if (compared.Fault.Length > 0) return Mismatch(compared.Fault);
        var needed = isHashed ? manifest.Files.Length : found.Chain.Files.Count(file => !file.IsPointer);
        return compared.Files == needed
            ? new(store.Put(bytes), $"saved a proof that all files match Git commit {found.Chain.Id}")
            : None($"{needed - compared.Files} of the model's files are missing or incomplete on this node");
    }

    // Warn, because the files do not match their stated commit. That is more serious than a busy server.
    private static CommitProofCreationResult Mismatch(string reason) =>
        new(null, $"warning: saved no Git commit proof: {reason}");
}
