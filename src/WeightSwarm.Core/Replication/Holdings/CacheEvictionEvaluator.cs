using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// A slice in the <see cref="ReadThroughCache"/>. <c>Need</c> is how urgently the network needs it as a replica.
/// <c>Holders</c> are the online nodes that advertise the slice and have not announced that they will delete it.
/// </summary>
internal sealed record CachedSlice(
    Hash256 Model, int Slice, long Bytes, RepairUrgency Need, ImmutableArray<NodeId> Holders)
{
    public (Hash256 Model, int Slice) Key => (Model, Slice);

    /// <summary>Whether the slice has enough replicas elsewhere. Evicting it still requires proof of one.</summary>
    public bool IsSpare => Need == RepairUrgency.None && !Holders.IsEmpty;
}

/// <summary>Determines which cached slices are under-replicated. Valid for one view at one time.</summary>
internal sealed class CacheEvictionEvaluator(SwarmView view, ReplicationState replication, Instant now)
{
    private readonly SliceReplicaCounter _counter = new(view, now);
    private readonly PeerReplicaFinder _finder = new(view, view.Self, now);

    /// <summary>Lists the cached slices of the models that this node tracks, least recently read first.</summary>
    public List<CachedSlice> List() =>
    [
        .. replication.Cache.Stored
            .SelectMany(model => model.Value.Slices.Select(slice => Find(model.Key, slice))).OfType<CachedSlice>()
            .OrderBy(cached => replication.Cache.GetLastRead(cached.Model, cached.Slice)),
    ];

    /// <summary>Returns a slice's status; null if it is not cached, or if this node does not track its model.</summary>
    public CachedSlice? Find(Hash256 model, int slice)
    {
        if (!replication.Cache.GetStored(model).Contains(slice) || view.Find(model) is not { } seen
            || slice >= seen.Entry.Slices || _finder.Read(model, slice) is not { } input) return null;
        var holders = input.Holders
            .Where(holder => holder.Counts && !input.Intents.Any(intent => intent.Ticket.Node == holder.Node));
        return new CachedSlice(
            model, slice, seen.Entry.GetSliceBytes(slice), GetNeed(seen, slice), [.. holders.Select(h => h.Node)]);
    }

    private RepairUrgency GetNeed(ModelView model, int slice)
    {
        var counted = _counter.CountSlice(model, slice);
        var (tally, self) = (counted.Tally, _counter.Nodes.Self);
        // Without another source, even a replica that does not count lets other nodes repair the slice.
        if (tally.Sources == 0) return tally.NeedBeforeClaims > 0 ? tally.UrgencyBeforeClaims : RepairUrgency.None;
        var acceptsModel = !replication.Draining && replication.Declines.FindMatchingRule(model.Entry) is null;
        if (!acceptsModel) return RepairUrgency.None;
        var wouldCount = self < 0 || counted.Marks.FindOccupiedConflict(self, out _) < 0;
        return tally.Need > 0 && wouldCount ? tally.Urgency : RepairUrgency.None;
    }
}
