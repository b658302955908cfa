using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Moves;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Frees space that the user no longer donates: empties the trash, moves slices to other donated folders, and asks the
/// planner to move the rest to peers.
/// </summary>
internal sealed class DonatedSpaceReclaimer(
    NodeStore store, DonationLedger ledger, SwarmHandle swarm, Clock clock, ReplicaTable table,
    CapacityReporter capacity, FileDeduplicator deduplicator, UncataloguedModelEvictor evictor, SliceMover mover,
    SliceTrashBin trash, OwnerDeadlines deadlines)
{
    private readonly LowSpacePolicy _lowSpace = new(store.Values, clock);
    private readonly SharedDataFilter _shared = new(table, ledger.Unfreed);
    private readonly FollowedModelHandover _handover = new(store, ledger, swarm, table, trash, clock);
    // Folders whose usage is final: filled holes are punched and identical files are merged.
    private readonly HashSet<Guid> _measured = [];
    private ImmutableArray<FreeUpSpaceRequest> _lastDemands = [];

    // As of the last update.
    private TimingProfile? _timings;
    private bool _isClockSuspect;

    public async Task UpdateAsync(
        ImmutableArray<DonationStatus> donations, TimingProfile timings, bool isClockSuspect,
        CancellationToken stopping)
    {
        (_timings, _isClockSuspect) = (timings, isClockSuspect);
        deadlines.Update(donations);
        await mover.UpdateAsync(PublishDemands(donations, timings), stopping);
        await trash.UpdateAsync(
            donations.Where(d => IsMeasured(d) || d.VolumeFreeBytes < d.Donation.ReserveBytes), timings, stopping);
        await _handover.UpdateAsync(timings, stopping);
    }

    /// <summary>Tells the planner how much space must be freed, without waiting for the next poll.</summary>
    public void PublishDemands()
    {
        if (_timings is not null) PublishDemands(ledger.GetStatus(), _timings);
    }

    /// <summary>
    /// Plans how to free the space that each donated folder must give up. Returns the moves to this node's other
    /// donated folders. Slices that do not fit there are passed to the replication planner, to be moved to peers.
    /// </summary>
    private IEnumerable<SliceMove> PublishDemands(ImmutableArray<DonationStatus> donations, TimingProfile timings)
    {
        // Without a network there are no peers to drain to.
        var isDraining = store.Values.Drain.Get() is not null && store.Membership.Get() is not null;
        var planner = new SliceMovePlanner(table, donations, clock.Now.MonotonicMs, ledger.UsesSliceFiles);
        // A later request for the same slice takes precedence, and may have a deadline.
        List<FreeUpSpaceRequest?> all = [], catalogued = [.. _handover.Demands];
        var surveyMs = LowSpacePolicy.GetGracePeriodMs(timings);
        foreach (var status in donations)
        {
            ledger.Unfreed.Update(status);
            var (id, isMeasured, unshared) = (status.Donation.Id, IsMeasured(status), GetUnsharedDemand(status));
            var demand = _lowSpace.Apply(id, GetDemand(status, isDraining), timings, status.UnfreedBytes);
            List<FreeUpSpaceRequest?> forPeers = demand is not null && (isMeasured || demand.Bytes == long.MaxValue)
                ? [.. deadlines.Apply(status, planner.Plan(status, demand, useOtherDonations: !isDraining))] : [null];
            all.AddRange([unshared, .. forPeers]);
            catalogued.Add(evictor.KeepCatalogued(unshared));
            foreach (var each in forPeers)
                catalogued.Add(_shared.Apply(id, evictor.KeepCatalogued(each), clock.Now.MonotonicMs, surveyMs));
        }
        capacity.PlannedMoveBytes = planner.PlannedBytes;
        evictor.Update(all.OfType<FreeUpSpaceRequest>(), _isClockSuspect ? null : clock.Now.UnixMs);
        var demands = catalogued.OfType<FreeUpSpaceRequest>().Where(demand => !demand.From.IsEmpty).ToImmutableArray();
        if (!demands.IsEmpty || !_lastDemands.IsEmpty) swarm.Post(new CoreInput.FreeUpSpaceRequestsChanged(demands));
        _lastDemands = demands;
        return planner.Moves;
    }

    /// <summary>
    /// Whether a donated folder's first scan and deduplication have finished, so that its quota can be enforced. Until
    /// then its usage may be too high: copying a folder can fill sparse holes and turn hard links into copies.
    /// </summary>
    private bool IsMeasured(DonationStatus status)
    {
        var id = status.Donation.Id;
        if (status.State == DonationState.Away) _measured.Remove(id);
        else if (!_measured.Contains(id) && !deduplicator.IsPending(id)
            && !table.ListFolders(id).Exists(each => each.Folder.Scan.IsPending)) _measured.Add(id);
        return _measured.Contains(id);
    }

    private FreeUpSpaceRequest? GetDemand(DonationStatus status, bool isDraining) =>
        SpaceToFreeCalculator.Compute(
            status, table.GetReclaimableBytes(status.Donation.Id), isDraining,
            id => table.GetHeldSlices(id, withDuplicates: true));

    /// <summary>
    /// Returns a request to remove all unshared models from a donated folder; null if there are none.
    /// </summary>
    private FreeUpSpaceRequest? GetUnsharedDemand(DonationStatus status)
    {
        var unshared = store.Unshared.List();
        if (unshared.Count == 0 || status.State == DonationState.Away) return null;
        var held = table.GetHeldSlices(status.Donation.Id).Where(model => unshared.Contains(model.Key))
            .ToImmutableSortedDictionary(model => model.Key, model => model.Value);
        return held.IsEmpty ? null
            : new FreeUpSpaceRequest(
                status.Donation.Path, ReleaseReason.Drain, long.MaxValue, DeadlineUnixMs: null, held);
    }
}
