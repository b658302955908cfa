using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Handles requests to free space that involve models outside the catalogue. No peer will ever copy such a model, so it
/// is deleted only on the user's command, or when a deadline set by the user has passed.
/// </summary>
internal sealed class UncataloguedModelEvictor(ReplicaTable table, ReplicaReporter reporter, SliceTrashBin trash)
{
    /// <summary>Restricts a request to free space to the slices of catalogued models.</summary>
    public FreeUpSpaceRequest KeepCatalogued(FreeUpSpaceRequest demand) =>
        demand with { From = demand.From.RemoveRange(demand.From.Keys.Where(IsUnlisted)) };

    /// <summary>
    /// Selects the uncatalogued slices that each request needs. If its deadline has passed, they go to the trash;
    /// otherwise they become a <see cref="BlockedRelease"/>. <paramref name="demands"/> must be all current
    /// requests; <paramref name="nowMs"/> is Unix time, or null if the clock may be wrong.
    /// </summary>
    public void Update(IEnumerable<FreeUpSpaceRequest> demands, long? nowMs)
    {
        Dictionary<LocalReplica, BlockedRelease> blocked = [];
        foreach (var demand in demands.Where(demand => demand.From.Keys.Any(IsUnlisted)))
        {
            var isOverdue = nowMs >= demand.DeadlineUnixMs;
            foreach (var slices in Choose(demand).GroupBy(chosen => chosen.Replica, chosen => chosen.Slice))
                if (isOverdue) Release(slices.Key, slices, demand.Reason);
                else blocked.TryAdd(slices.Key, new BlockedRelease(demand.Reason, SliceSet.Create(slices)));
        }
        foreach (var (_, replica) in table.Models) replica.BlockedDeletion = blocked.GetValueOrDefault(replica);
    }

    private bool IsUnlisted(Hash256 model) => table.Models[model].Listing != ListingState.Catalogued;

    /// <summary>
    /// Selects uncatalogued slices only as far as removing all catalogued ones would not free enough. A request
    /// with a deadline has only the slices that were selected for it, and needs them all.
    /// </summary>
    private IEnumerable<(LocalReplica Replica, int Slice)> Choose(FreeUpSpaceRequest demand)
    {
        var wanted = demand.Bytes;
        foreach (var (model, slices) in demand.From.OrderBy(held => IsUnlisted(held.Key)))
            foreach (var slice in slices.Slices)
            {
                if (wanted <= 0) yield break;
                wanted -= table.Models[model].Entry.GetSliceBytes(slice);
                if (IsUnlisted(model)) yield return (table.Models[model], slice);
            }
    }

    private void Release(LocalReplica replica, IEnumerable<int> slices, ReleaseReason reason)
    {
        var model = replica.Entry.ModelId;
        reporter.Drop(model);
        foreach (var slice in slices)
            trash.Put(new CoreOutput.TrashSliceRequest(model, slice, reason, CopiesLeft: 0, Unproven: true));
    }
}
