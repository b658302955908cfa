using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>An immutable snapshot of a model that has data on this node's disk.</summary>
/// <param name="Key">The model and its folder.</param>
/// <param name="Content">Entry, manifest and metainfo.</param>
/// <param name="Donation">The donated folder's id; null for the user's own files.</param>
/// <param name="Files">The layout of the files on disk.</param>
/// <param name="Root">The folder that their paths are relative to.</param>
/// <param name="Held">The verified, advertised slices.</param>
/// <param name="Suspect">Slices that may be corrupt, and are not advertised until verified again.</param>
/// <param name="Repairing">Corrupt slices whose bad pieces are being fetched.</param>
public sealed record StoredModel(
    LocalModelKey Key, ModelContent Content, Guid? Donation, ModelDiskLayout Files, string Root,
    SliceSet Held, SliceSet Suspect, SliceSet Repairing)
{
    /// <summary>The number of repairs so far, used to recognise verification results that are out of date.</summary>
    internal int Repairs { get; init; }

    /// <summary>The donated folder, or where the user's files are.</summary>
    public Disk Disk { get => field ?? Disk.Of(Key.Folder); init; }

    /// <summary>Reads the model's pieces from this folder.</summary>
    public LocalPieceSource Folder => new(Root, Files) { Disk = Disk };

    /// <summary>Whether the folder has no slice to verify.</summary>
    public bool IsEmpty => Held.IsEmpty && Suspect.IsEmpty && Repairing.IsEmpty;

    /// <summary>Whether the model is served from the user's own files, which are never written to.</summary>
    public bool InPlace => Donation is null;

    /// <summary>Describes the user's own files in order to read them, without any slice states.</summary>
    internal static StoredModel ForUserFiles(LocalModelKey key, ModelContent content) => new(
        key, content, Donation: null, ModelDiskLayout.CreateWhole(content.Metainfo), key.Folder, SliceSet.Empty,
        SliceSet.Empty, SliceSet.Empty);
}

/// <summary>Lists the models on this node's disks for verification, and receives the results.</summary>
public interface IStoredModelSource
{
    /// <summary>Takes a snapshot of every loaded model folder.</summary>
    IReadOnlyList<StoredModel> List();

    /// <summary>
    /// Reports the result of verifying a slice. Completes once a corrupt slice is no longer advertised and the
    /// torrent engine has dropped its bad pieces.
    /// </summary>
    Task ReportFindingAsync(SliceVerificationResult finding);
}
