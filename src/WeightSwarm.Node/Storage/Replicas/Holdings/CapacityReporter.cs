using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>Tells the planner how much donated space is available for fetches.</summary>
internal sealed class CapacityReporter(
    SwarmHandle swarm, NodeStore store, DonationLedger ledger, ReplicaTable table, WorkPauseGate gate)
{
    /// <summary>Space in each donated folder that is kept for planned moves, and not offered for fetches.</summary>
    public IReadOnlyDictionary<Guid, long> PlannedMoveBytes { get; set; } = new Dictionary<Guid, long>();

    /// <summary>
    /// Frees the disk space that was reserved for fetches that have stopped. First measures the affected donated
    /// folders again, because partial downloads stay on disk.
    /// </summary>
    public async Task SettleReservationsAsync(CancellationToken stopping)
    {
        if (table.EndedReservations.Count == 0) return;
        SpaceReservation[] ended = [.. table.EndedReservations];
        table.EndedReservations.Clear();
        foreach (var donation in ended.Select(reservation => reservation.Donation).Distinct())
            await ledger.RecountAsync(donation, stopping);
        foreach (var reservation in ended) reservation.Dispose();
        Report();
    }

    public void Report()
    {
        var all = ledger.GetStatus();
        var donations = all.RemoveAll(d => !d.AcceptsSlices);
        var available = donations.ToDictionary(
            d => d.Donation.Id,
            d => Math.Max(0, GetUsableBytes(d) - PlannedMoveBytes.GetValueOrDefault(d.Donation.Id)));
        var largest = available.Values.DefaultIfEmpty(0).Max();
        // Nothing is fetched into the user's own files, or into a folder that failed to load.
        var constrained = table.Models.Values.Where(c => c.InPlace && c.Held.Count < c.Entry.Slices)
            .Select(c => c.Entry.ModelId).Concat(store.Unshared.List()).Select(model => (ModelId: model, Free: 0L))
            .Concat(table.Unavailable.Keys.Select(model => (ModelId: model, Free: available.Keys
                .Except(table.ListUnavailableDonations(model)).Select(id => available[id]).DefaultIfEmpty(0).Max())))
            .Where(m => m.Free < largest || m.Free == 0).GroupBy(m => m.ModelId, m => m.Free)
            .ToImmutableSortedDictionary(m => m.Key, m => m.Min());
        var reserved = table.Models.Values.Where(c => !c.Reserved.IsEmpty)
            .ToImmutableSortedDictionary(c => c.Entry.ModelId, c => c.Reserved.Except(c.Prefetching));
        // Report no space while paused, so that peers do not wait for this node's turn.
        var free = gate.Fetches.IsPaused ? 0 : available.Values.Sum();
        swarm.Post(new CoreInput.CapacityChanged(largest, free, ledger.DonatedBytes)
        {
            AvailableByModel = constrained,
            Reserved = reserved,
            IsPaused = gate.Fetches.IsPaused,
            WithdrawnBytes = WithdrawnCopy.List(table, store).Sum(copy => copy.Bytes),
            IsDiskMissing = all.Any(d => d is { State: DonationState.Away, Donation.Returning: false }),
        });
    }

    /// <summary>
    /// Counts the space of prefetches as free, because any other fetch may take it. In a folder that has become too
    /// small it does not, so that the planner ends them.
    /// </summary>
    private long GetUsableBytes(DonationStatus status)
    {
        var usableBytes = table.GetUsableBytes(status);
        if (status.AvailableBytes == 0 || status.ReservedBytes == 0) return usableBytes;
        var prefetches = table.Models.Values
            .SelectMany(replica => replica.Prefetching.Slices, (replica, slice) => replica.Slices[slice].Reservation)
            .Where(reservation => reservation?.Donation == status.Donation.Id);
        return usableBytes + prefetches.Sum(reservation => reservation!.Bytes);
    }
}
