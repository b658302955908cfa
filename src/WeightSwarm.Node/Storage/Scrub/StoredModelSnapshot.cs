using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>An immutable snapshot of a model that has data on this node's disk.</summary>
/// <param name="Key">The model and its folder.</param>
/// <param name="Content">Entry, manifest and metainfo.</param>
/// <param name="Donation">The donation that holds it; null for the owner's own files.</param>
/// <param name="Files">Its on-disk files.</param>
/// <param name="Root">The folder that their paths are relative to.</param>
/// <param name="Held">The verified, advertised slices.</param>
/// <param name="Suspect">Formerly held slices awaiting re-verification.</param>
/// <param name="Repairing">Formerly held slices whose bad pieces are being fetched.</param>
internal sealed record StoredModelSnapshot(
    LocalModelKey Key, ValidatedModelMetadata Content, Guid? Donation, ModelDiskLayout Files, string Root,
    SliceSet Held, SliceSet Suspect, SliceSet Repairing)
{
    /// <summary>
    /// The number of slice repairs so far. Used to recognise verification results that a later repair has made
    /// obsolete.
    /// </summary>
    public int Repairs { get; init; }

    public bool IsEmpty => Held.IsEmpty && Suspect.IsEmpty && Repairing.IsEmpty;

    /// <summary>Whether the model is served from the owner's own files, which are never written to.</summary>
    public bool InPlace => Donation is null;
}

/// <summary>Lists the models on this node's disks for verification, and receives the results.</summary>
internal interface IStoredModelSource
{
    IReadOnlyList<StoredModelSnapshot> List();

    /// <summary>
    /// Reports the result of verifying a slice. Completes once a corrupt slice is no longer advertised and the
    /// BitTorrent engine has dropped its bad pieces.
    /// </summary>
    Task ReportFindingAsync(SliceVerificationResult finding);
}
