using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>One loaded model, as code outside the storage layer sees it. Its values may change between reads.</summary>
public interface IReadOnlyReplica
{
    /// <summary>The catalogue entry, manifest and .torrent.</summary>
    ModelContent Content { get; }

    /// <summary>The entry whose slice size the stored data uses.</summary>
    CatalogueEntry Entry { get; }

    /// <summary>The model's subfolders in donated folders, or else the one folder of the user's own files.</summary>
    IReadOnlyList<IReadOnlyReplicaFolder> Folders { get; }

    /// <summary>Whether the model is served from the user's own files.</summary>
    bool InPlace { get; }

    /// <summary>The model's status in the catalogue.</summary>
    ListingState Listing { get; }

    /// <summary>The torrent's key in the engine; empty if the model is not shared.</summary>
    string Key { get; }

    /// <summary>Whether a file error stopped the torrent.</summary>
    bool Stopped { get; }

    /// <summary>Whether the model's origin is attached as a web seed.</summary>
    bool UsesOrigin { get; }

    /// <summary>The verified, advertised slices.</summary>
    SliceSet Held { get; }

    /// <summary>The slices that may be corrupt, and are not advertised until verified again.</summary>
    SliceSet Suspect { get; }

    /// <summary>The corrupt slices whose bad pieces are being fetched.</summary>
    SliceSet Repairing { get; }

    /// <summary>The slices that are being downloaded.</summary>
    SliceSet Fetching { get; }

    /// <summary>The slices that only an explicit command may delete, if space is needed; otherwise null.</summary>
    BlockedRelease? BlockedDeletion { get; }

    /// <summary>The state of a slice.</summary>
    SliceState this[int slice] { get; }

    /// <summary>Whether the model is still loaded as this object, and still has the folder.</summary>
    bool IsLoadedFrom(IReadOnlyReplicaFolder folder);

    /// <summary>Whether a piece is verified, even if the rest of its slice is missing.</summary>
    bool HasPiece(int piece);

    /// <summary>Returns how much of a slice is present, from 0 to 100.</summary>
    int GetPercent(int slice);

    /// <summary>Returns the folder that a slice is assigned to.</summary>
    IReadOnlyReplicaFolder GetFolder(int slice);

    /// <summary>Returns the files from which a slice's pieces can be read.</summary>
    LocalPieceSource GetSource(int slice);

    /// <summary>Returns the state of the folder that a slice is assigned to, for verifying it.</summary>
    StoredModel GetSnapshot(int slice);
}

/// <summary>A folder in which this node stores a model.</summary>
public interface IReadOnlyReplicaFolder
{
    /// <summary>The model and the folder's path.</summary>
    LocalModelKey Key { get; }

    /// <summary>The donated folder's id; null for the user's own files.</summary>
    Guid? Donation { get; }

    /// <summary>The BitTorrent save path, which contains the torrent's root folder.</summary>
    string SaveFolder { get; }

    /// <summary>The donated folder, or where the user's files are.</summary>
    Disk Disk { get; }

    /// <summary>Whether the folder was writable when the model's files were opened.</summary>
    bool IsWritable { get; }
}
