using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>What became of making a proof.</summary>
/// <param name="Hash">Under which it is kept; null: there is none.</param>
/// <param name="Note">For the owner; empty where there is nothing to say.</param>
internal sealed record NewProof(Hash256? Hash, string Note)
{
    /// <summary>There is none, for a reason that is no fault of the model.</summary>
    public static NewProof None(string reason) => new(null, $"no proof kept: {reason}");

    /// <summary>Keeps a proof if every file of the model is the commit's, by the bytes that are here.</summary>
    /// <param name="proof">As it was gathered.</param>
    /// <param name="revision">The model's.</param>
    /// <param name="manifest">The model's.</param>
    /// <param name="pathOf">Where a file lies whole; null: not here.</param>
    /// <param name="isHashed">The bytes there have just been found to have the manifest's SHA-256.</param>
    /// <param name="store">Keeps it.</param>
    /// <param name="cancellation">Ends it between two files.</param>
    /// <exception cref="IOException">The disk refuses.</exception>
    public static NewProof Keep(
        CommitProof proof, string revision, Manifest manifest, Func<ManifestFile, string?> pathOf, bool isHashed,
        ContentStore store, CancellationToken cancellation)
    {
        var bytes = proof.ToBytes();
        if (bytes.Length > CommitProof.MaxBytes) return None($"it would have {bytes.Length} bytes, too many");
        var (found, problem) = CommitProofs.Check(bytes, revision, manifest);
        if (found is null) return Wrong(problem);
        var compared = BytesCheck.Run(found.Chain, pathOf, isHashed, cancellation);
        if (compared.Fault.Length > 0) return Wrong(compared.Fault);
        var needed = isHashed ? manifest.Files.Length : found.Chain.Files.Count(file => !file.IsPointer);
        return compared.Files == needed
            ? new NewProof(store.Put(bytes), $"proof kept: all files are those of the commit {found.Chain.Id}")
            : None($"{needed - compared.Files} files that have to be read for it are not here whole");
    }

    // The files are not what their place says: that is no matter of a server that is busy.
    private static NewProof Wrong(string reason) => new(null, $"warning: no proof kept: {reason}");
}
