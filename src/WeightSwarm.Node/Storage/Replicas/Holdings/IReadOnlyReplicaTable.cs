using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>The replicas on this node, as code outside the storage layer sees them. Thread-safe.</summary>
public interface IReadOnlyReplicaTable
{
    /// <summary>The loaded models, in no particular order.</summary>
    IEnumerable<IReadOnlyReplica> All { get; }

    /// <summary>The number of loaded models.</summary>
    int Count { get; }

    /// <summary>The model folders that failed to load.</summary>
    IEnumerable<UnavailableFolder> UnavailableFolders { get; }

    /// <summary>Bytes read since startup, in whole pieces, to prove to peers that this node has its replicas.</summary>
    long BytesProved { get; }

    /// <summary>Returns a model's replica, or null if it is not loaded.</summary>
    IReadOnlyReplica? Find(Hash256 model);

    /// <summary>
    /// Finds the replica that this node serves for a model in the catalogue. Returns null if there is none, or if it is
    /// divided into slices differently from the catalogue entry.
    /// </summary>
    IReadOnlyReplica? FindShared(CatalogueEntry entry);

    /// <summary>Returns one of a model's folders, or null if it is not loaded.</summary>
    IReadOnlyReplicaFolder? FindFolder(LocalModelKey key);

    /// <summary>Returns a model's catalogue entry, manifest and .torrent; null if the model is not loaded.</summary>
    ModelContent? GetContent(Hash256 model);

    /// <summary>Whether a slice is held, or in the trash. Neither if the model is not shared.</summary>
    (bool Held, bool Trash) GetSliceState(Hash256 model, int slice);

    /// <summary>
    /// Whether this node shares the model and has verified the piece, even if the rest of its slice is missing.
    /// </summary>
    bool HasPiece(Hash256 model, int piece);

    /// <summary>Counts the held slices that are in the user's own files.</summary>
    int CountInPlace();

    /// <summary>Counts the held and the trashed slices in a donated folder.</summary>
    (int Held, long HeldBytes, int Trash, long TrashBytes) CountSlices(Guid donation);

    /// <summary>
    /// Returns the bytes that new data may take in a donated folder: its free space, its trash and the data of
    /// cancelled fetches. 0 if it accepts no slices, or still has to free space for its quota or the reserve.
    /// </summary>
    long GetUsableBytes(DonationStatus status);
}
