using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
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
    SliceTrashBin trash, OwnerDeadlines deadlines, OneCopyConsents consents, ReplicaWarnings warnings)
{
    // Planning visits every slice that may have to go, so a large handover is planned less often than it is polled.
    private const int SlicesPerSecond = 250;

    private readonly LowSpacePolicy _lowSpace = new(store.Values, clock);
    private readonly FullVolumeAlert _alert = new(table, warnings);
    // Folders whose usage is final: filled holes are punched and identical files are merged.
    private readonly HashSet<Guid> _measured = [];
    private ImmutableArray<FreeUpSpaceRequest> _lastDemands = [];
    private long _planAtMs = long.MinValue;

    /// <summary>The warnings about the owner's deadlines, as of the last update. Any thread may read them.</summary>
    public ImmutableArray<string> DeadlinePreview { get; private set; } = [];

    /// <summary>
    /// The slices that other nodes must take from the folders that the owner is emptying or shrinking, as of the last
    /// update. Any thread may read them.
    /// </summary>
    public ImmutableArray<(string Folder, Hash256 Model, int Slice)> Handovers { get; private set; } = [];

    // Without a network there are no peers to drain to.
    private bool IsDraining => store.Values.Drain.Get() is not null && store.Membership.Get() is not null;

    public async Task UpdateAsync(
        ImmutableArray<DonationStatus> donations, TimingProfile timings, SwarmSnapshot? network,
        CancellationToken stopping)
    {
        if (await MeasureAsync(donations, stopping)) donations = ledger.GetStatus();
        if (clock.Now.MonotonicMs >= _planAtMs)
        {
            deadlines.Update(donations);
            await mover.UpdateAsync(PublishDemands(donations, timings, network, isNewDeadline: false), stopping);
        }
        await trash.UpdateAsync(
            donations.Where(d => _measured.Contains(d.Donation.Id) || d.VolumeFreeBytes < d.Donation.ReserveBytes),
            timings, stopping);
    }

    /// <summary>
    /// Tells the planner how much space must be freed, without waiting for the next poll. If the owner has just set a
    /// deadline, it is limited to the models in the <see cref="DeadlinePreview"/>, which the reply must show.
    /// </summary>
    public async Task PublishDemandsAsync(bool isNewDeadline, CancellationToken stopping)
    {
        var network = await swarm.GetSnapshotAsync(stopping);
        await MeasureAsync(ledger.GetStatus(), stopping);
        PublishDemands(ledger.GetStatus(), swarm.Timings, network, isNewDeadline);
    }

    /// <summary>
    /// Works out what a deadline for the running handovers of some folders would erase, without setting it. That
    /// includes the deadlines of the other folders, because a new one renews their lists of models.
    /// </summary>
    public async Task<DeadlineEffects> PreviewDeadlineAsync(IReadOnlyList<string> folders, CancellationToken stopping)
    {
        var values = new LocalCopyValues(table, store, await swarm.GetSnapshotAsync(stopping));
        var (donations, isDraining) = (ledger.GetStatus(), IsDraining);
        var planner = new SliceMovePlanner(table, donations, clock.Now.MonotonicMs, ledger.UsesSliceFiles, values);
        var plan = new DeadlinePlan(table, values, deadlines, isNewDeadline: true);
        foreach (var status in donations)
        {
            if (GetDemand(status, isDraining) is not { } demand) continue;
            var forPeers = planner.Plan(status, demand, useOtherDonations: !isDraining);
            var requests = folders.Contains(status.Donation.Path)
                ? [forPeers with { DeadlineUnixMs = clock.Now.UnixMs }] : deadlines.Apply(status, forPeers);
            foreach (var request in requests) plan.Resolve(status.Donation, request);
        }
        return plan.GetEffects();
    }

    /// <summary>
    /// Plans how to free the space that each donated folder must give up. Returns the moves to this node's other
    /// donated folders. Slices that do not fit there are passed to the replication planner, to be moved to peers.
    /// </summary>
    private IEnumerable<SliceMove> PublishDemands(
        ImmutableArray<DonationStatus> donations, TimingProfile timings, SwarmSnapshot? network, bool isNewDeadline)
    {
        var isDraining = IsDraining;
        var values = new LocalCopyValues(table, store, network);
        var planner = new SliceMovePlanner(table, donations, clock.Now.MonotonicMs, ledger.UsesSliceFiles, values);
        var plan = new DeadlinePlan(table, values, deadlines, isNewDeadline);
        // Until the node has heard from the others, every slice looks like a last copy.
        var knowsValues = network is null or { IsCaughtUp: true } or { View.Nodes.Count: <= 1 }
            || ErasureEvidence.KnowsPeers(network, timings);
        // A later request for the same slice takes precedence, and may have a deadline.
        List<FreeUpSpaceRequest> all = [];
        List<(string Folder, Hash256 Model, int Slice)> handovers = [];
        foreach (var status in donations)
        {
            ledger.Unfreed.Update(status);
            var donation = status.Donation;
            if (GetUnsharedDemand(status) is { } unshared) all.Add(unshared);
            var demand = _lowSpace.Apply(donation.Id, GetDemand(status, isDraining), timings, status.UnfreedBytes);
            var wantsAll = demand?.Bytes == long.MaxValue;
            var isKnown = wantsAll || _measured.Contains(donation.Id);
            var mayPlan = isKnown || isNewDeadline;
            var forPeers = demand is not null && mayPlan
                ? planner.Plan(status, demand, useOtherDonations: !isDraining) : null;
            if (knowsValues) _alert.Update(donation, forPeers, values);
            if (forPeers is null) continue;
            if (donation.Returning || forPeers.Reason == ReleaseReason.Shrink)
                handovers.AddRange(ListSlices(donation, forPeers, values));

            var canChooseSlices = isKnown && knowsValues;
            var mayErase = wantsAll || canChooseSlices;
            all.AddRange(deadlines.Apply(status, forPeers).SelectMany(each => plan.Resolve(donation, each))
                .Select(each => mayErase ? each : each with { DeadlineUnixMs = null }));
        }
        if (isNewDeadline) deadlines.SavePreview(plan.Named);
        DeadlinePreview = plan.Describe();
        Handovers = [.. handovers];
        capacity.PlannedMoveBytes = planner.PlannedBytes;
        evictor.Update(all, network?.ClockSuspectReason is null ? clock.Now.UnixMs : null);
        var agreed = consents.Update(donations, isDraining);
        var demands = all.Select(evictor.KeepCatalogued).Where(demand => !demand.From.IsEmpty)
            .Select(demand => demand with { MayLeaveOneCopy = agreed }).ToImmutableArray();
        if (!demands.IsEmpty || !_lastDemands.IsEmpty) swarm.Post(new CoreInput.FreeUpSpaceRequestsChanged(demands));
        _lastDemands = demands;
        var slices = planner.Moves.Any() ? 0 : all.Sum(demand => demand.From.Values.Sum(each => each.Count));
        // The core chooses once per pass, and must not act twice on the same figures.
        _planAtMs = clock.Now.MonotonicMs + Math.Min(slices / SlicesPerSecond * 1000L, timings.PlanMs / 2);
        return planner.Moves;
    }

    /// <summary>
    /// Counts the donated folders whose first scan and deduplication have just finished, so that their quotas can be
    /// enforced, and returns whether there were any. Until then the usage may be too high: it comes from block counts,
    /// and copying a folder can fill sparse holes and turn hard links into copies.
    /// </summary>
    private async Task<bool> MeasureAsync(ImmutableArray<DonationStatus> donations, CancellationToken stopping)
    {
        var hasCounted = false;
        foreach (var status in donations)
        {
            var id = status.Donation.Id;
            if (status.State == DonationState.Away) _measured.Remove(id);
            else if (!_measured.Contains(id) && !deduplicator.IsPending(id)
                && !table.ListFolders(id).Exists(each => each.Folder.Scan.IsPending))
            {
                await ledger.RecountAsync(id, stopping);
                hasCounted = _measured.Add(id);
            }
        }
        return hasCounted;
    }

    private IEnumerable<(string Folder, Hash256 Model, int Slice)> ListSlices(
        Donation donation, FreeUpSpaceRequest demand, LocalCopyValues values) => donation.Returning
        ? demand.From.SelectMany(held => held.Value.Slices.Select(slice => (donation.Path, held.Key, slice)))
        : CopySelector.SelectForHandover(values.List(donation.Id, evictor.KeepCatalogued(demand)), demand.Bytes)
            .Select(copy => (donation.Path, copy.Model, copy.Slice));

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
