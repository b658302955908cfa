using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>A withdrawn model in donated folders. <c>Bytes</c> omits its trash, which counts as free space.</summary>
public sealed record WithdrawnCopy(CatalogueEntry Entry, long Bytes)
{
    /// <summary>
    /// Lists the copies that <c>unshare --withdrawn</c> deletes, by name. Pinned models, and those on an unavailable
    /// disk, are left out. Thread-safe.
    /// </summary>
    public static IReadOnlyList<WithdrawnCopy> List(IReadOnlyReplicaTable replicas, NodeStore store)
    {
        var withdrawn = replicas.All.Where(replica => replica is
        { Listing: ListingState.WithdrawnByCurator or ListingState.WithdrawnByFounder, InPlace: false }).ToList();
        if (withdrawn.Count == 0) return [];
        return
        [
            .. withdrawn.ExceptBy(store.Pins.List(), replica => replica.Entry.ModelId)
                .OrderBy(replica => replica.Entry.ShortName, StringComparer.Ordinal)
                .Select(replica => new WithdrawnCopy(
                    replica.Entry, replica.Held.Union(replica.Suspect).Slices.Sum(replica.Entry.GetSliceBytes))),
        ];
    }
}
