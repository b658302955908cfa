using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Gives this node's slices their <see cref="CopyValue"/>. Use one instance for one planning round.</summary>
internal sealed class LocalCopyValues(ReplicaTable table, NodeStore store, SwarmSnapshot? network)
{
    private readonly Dictionary<LocalReplica, List<ValuedCopy>> _rated = [];

    private HashSet<Hash256> Pinned => field ??= [.. store.Pins.List()];

    public ValuedCopy Get(LocalReplica replica, int slice)
    {
        if (!_rated.TryGetValue(replica, out var copies)) _rated[replica] = copies = Rate(replica);
        return copies[slice];
    }

    /// <summary>Values the slices that a request offers, with the files they share in the donated folder.</summary>
    public List<ValuedCopy> List(Guid donation, FreeUpSpaceRequest demand)
    {
        var copies = demand.From.SelectMany(held => held.Value.Slices.Select(at => Get(table.Models[held.Key], at)))
            .ToDictionary(copy => (copy.Model, copy.Slice));
        var identical = table.ListFolders(donation)
            .SelectMany(each => DeduplicationCandidateFile.List(each.Replica, each.Folder))
            .Where(file => file.Slices.Any(slice => file.Replica.Held.Contains(slice) && file.IsAssignedHere(slice)))
            .GroupBy(file => (file.Layout.PiecesRoot, file.Layout.Bytes))
            .Where(files => files.Count() > 1 && files.Any(file => file.IsHeld));
        foreach (var files in identical)
            foreach (var file in files)
                foreach (var slice in file.Slices)
                    if (copies.TryGetValue((file.Folder.Key.Model, slice), out var copy))
                        copies[(copy.Model, slice)] = copy with
                        {
                            Bytes = copy.Bytes - GetOverlapBytes(file.Replica.Entry, file.Layout, slice),
                            SharedFiles = copy.SharedFiles.Add(files.Key),
                        };
        return [.. copies.Values];
    }

    /// <summary>Returns how many of a file's bytes are in a slice.</summary>
    public static long GetOverlapBytes(CatalogueEntry entry, MetainfoFileEntry file, int slice)
    {
        var (first, count) = entry.GetPieceRange(slice);
        long GetOffset(int piece) => Math.Clamp((piece - file.FirstPiece) * (long)entry.PieceLength, 0, file.Bytes);
        return GetOffset(first + count) - GetOffset(first);
    }

    private List<ValuedCopy> Rate(LocalReplica replica)
    {
        var (entry, isPinned) = (replica.Entry, Pinned.Contains(replica.Entry.ModelId));
        if (network?.View is { } view && view.Find(entry.ModelId) is { } model
            && LocalCatalogueEntryStore.HaveSameSlices(model.Entry, entry))
            return ValuedCopy.Rate(view, model, replica.Stored.Except(replica.Trash), isPinned, network.Now);

        var isWithdrawn = replica.Listing is ListingState.WithdrawnByCurator or ListingState.WithdrawnByFounder;
        return [.. Enumerable.Range(0, entry.Slices).Select(slice =>
            ValuedCopy.RateUntracked(entry.ModelId, slice, entry.GetSliceBytes(slice), isPinned, isWithdrawn))];
    }
}
