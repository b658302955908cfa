using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Records stored slices in the database and advertises them to peers. A slice is recorded before it is advertised, and
/// stops being advertised before it is changed or deleted. A crash therefore never leaves a missing slice advertised.
/// </summary>
internal sealed partial class StoredSliceTracker(
    SwarmHandle swarm, NodeStore store, DonationLedger ledger, ReplicaTable table, ReplicaWarnings warnings,
    WorkPauseGate gate, BackupRollbackDetector generations, ModelCatalogueStatusLookup listings,
    ILogger<StoredSliceTracker> log)
{
    // Reservations of stopped fetches whose data on disk has not been counted yet.
    private readonly List<SpaceReservation> _endedReservations = [];

    // The slices that each model is advertised with, but that cannot be served now.
    private readonly Dictionary<Hash256, SliceSet> _away = [];

    /// <summary>Space in each donated folder that is kept for planned moves, and not offered for fetches.</summary>
    public IReadOnlyDictionary<Guid, long> PlannedMoveBytes { get; set; } = new Dictionary<Guid, long>();

    /// <summary>Records a flushed slice in the database, then advertises it.</summary>
    public void Hold(LocalReplica replica, int slice)
    {
        var (model, folder) = (replica.Entry.ModelId, replica.GetFolder(slice));
        store.Models.MarkSliceVerified(folder.Key, slice);
        foreach (var each in replica.Folders)
        {
            ClearSuspect(each.Key, slice);
            if (each.Partial.Contains(slice))
                store.Models.Flags.SetPartial(each.Key, each.Partial = each.Partial.Without(slice));
        }
        if (replica.Repairing.Contains(slice)) LogRepaired(replica.Entry.Model, slice);
        replica.SetState(slice, SliceState.Held);
        if (GetUnavailable(model).Contains(slice)) SetAway(model, GetUnavailable(model).Without(slice));
        warnings.Clear(new ReplicaWarnings.FileIoProblem(folder.SaveFolder));
        if (folder.Donation is { } donation)
        {
            generations.MarkChanged(donation);
            ledger.OnWriteSucceeded(donation);
            warnings.Clear(new ReplicaWarnings.DiskFullProblem(donation));
        }
        if (replica.Reserved.Remove(slice, out var reservation))
        {
            // Data left by an earlier fetch of this slice is already counted, and so is data that was on disk during a
            // measurement. Counting it twice must not make the folder seem too full.
            if (replica.PartlyCounted.Remove(slice) || ledger.GetStatus(reservation.Donation) is { } status
                && status.UsedBytes + status.ReservedBytes > status.Donation.QuotaBytes)
                _endedReservations.Add(reservation);
            else reservation.Complete();
        }
        if (replica.InPlace) PublishHeld(replica);
        else if (replica.IsShared) swarm.Post(new CoreInput.SliceVerified(replica.Entry.ModelId, slice));
        PublishCapacity();
    }

    /// <summary>Stops advertising a slice and marks it missing. Does nothing if it is not held.</summary>
    public void Withdraw(LocalReplica replica, int slice, string reason) =>
        Withdraw(replica, slice, reason, SliceState.Missing);

    /// <summary>
    /// Marks a slice as possibly corrupt, and stops advertising it until it is verified again. Its data is kept, so
    /// that intact pieces need not be downloaded again.
    /// </summary>
    public void MarkSuspect(LocalReplica replica, int slice, string reason)
    {
        Withdraw(replica, slice, reason, SliceState.Suspect);
        store.Scrubs.MarkSuspect(replica.GetFolder(slice).Key, slice);
        PublishCapacity();
    }

    /// <summary>Clears the "possibly corrupt" mark and the warning of a slice that is intact again.</summary>
    public void ClearSuspect(LocalModelKey key, int slice)
    {
        store.Scrubs.ClearSuspect(key, slice);
        warnings.Clear(new ReplicaWarnings.CorruptSliceProblem(key.Folder, slice));
    }

    /// <summary>Handles a failed fetch: frees its reserved disk space and lets the planner try again.</summary>
    public void FailFetch(LocalReplica replica, int slice)
    {
        replica.SetState(slice, SliceState.Missing);
        EndReservation(replica, slice);
        PublishFailed(replica.Entry.ModelId, slice);
    }

    /// <summary>
    /// Marks a stopped fetch's space reservation for release. <see cref="SettleReservationsAsync"/> releases it, after
    /// measuring how much of it the partial data has used.
    /// </summary>
    public void EndReservation(LocalReplica replica, int slice)
    {
        if (!replica.Reserved.Remove(slice, out var reservation)) return;
        replica.PartlyCounted.Add(slice);
        _endedReservations.Add(reservation);
    }

    /// <summary>
    /// Ends the disk space reservation of a slice that the planner no longer wants. Its partial data may then be
    /// deleted. If this node once stored the whole slice, the data is kept, since it may be the only copy left.
    /// </summary>
    public void Drop(LocalReplica replica, int slice)
    {
        EndReservation(replica, slice);
        var folder = replica.GetFolder(slice);
        if (folder.Scan.IsPending || folder.Partial.Contains(slice)) return;
        if (!store.Scrubs.ListSuspect(folder.Key).Contains(slice)) replica.Dropped.Add(slice);
    }

    /// <summary>
    /// Frees the disk space that was reserved for fetches that have stopped. First measures the affected donated
    /// folders again, because partial downloads stay on disk.
    /// </summary>
    public async Task SettleReservationsAsync(CancellationToken stopping)
    {
        if (_endedReservations.Count == 0) return;
        SpaceReservation[] ended = [.. _endedReservations];
        _endedReservations.Clear();
        foreach (var donation in ended.Select(reservation => reservation.Donation).Distinct())
            await ledger.RecountAsync(donation, stopping);
        foreach (var reservation in ended) reservation.Dispose();
        PublishCapacity();
    }

    public void PublishFailed(Hash256 model, int slice)
    {
        PublishCapacity();
        swarm.Post(new CoreInput.FetchFailed(model, slice));
    }

    public void PublishHeld(LocalReplica replica)
    {
        if (!replica.IsShared) return;
        swarm.Post(new CoreInput.HeldSlicesReported(replica.Entry.ModelId, replica.Held, replica.InPlace));
    }

    /// <summary>
    /// Reports that the user added a model. Any slices of it that were only cached now count as replicas.
    /// </summary>
    public void PublishAdded(Hash256 model) => swarm.Post(new CoreInput.ModelAdded(model));

    /// <summary>
    /// Reports that the eviction of a cached slice has ended. The state machine has already forgotten the slice, so one
    /// that could not be deleted is reported as held again, and becomes an ordinary replica.
    /// </summary>
    public void PublishEvictionEnded(Hash256 model, int slice)
    {
        if (table.GetSliceState(model, slice).Held) PublishHeld(table.Models[model]);
        PublishCapacity();
        swarm.Post(new CoreInput.EvictionEnded(model, slice));
    }

    public void PublishTrash(LocalReplica replica)
    {
        if (replica.IsShared) swarm.Post(new CoreInput.TrashedSlicesChanged(replica.Entry.ModelId, replica.Trash));
    }

    /// <summary>Tells the protocol state machine that this node no longer stores any slice of a model.</summary>
    public void PublishDropped(Hash256 model, bool isFault = false)
    {
        _away.Remove(model);
        swarm.Post(new CoreInput.ModelNoLongerServed(model) { IsFault = isFault });
    }

    public void PublishLost(Hash256 model, IEnumerable<int> slices)
    {
        foreach (var slice in slices) swarm.Post(new CoreInput.SliceLost(model, slice));
    }

    /// <summary>
    /// Reports that exactly the slices in <paramref name="away"/> are temporarily unavailable, as on an unplugged disk.
    /// Any other slice that was unavailable before is reported as lost, unless it is in <paramref name="held"/>.
    /// </summary>
    public async Task PublishUnavailableAsync(
        CatalogueEntry entry, SliceSet away, SliceSet held, bool inPlace, CancellationToken stopping)
    {
        var model = entry.ModelId;
        if (!away.IsEmpty && !(await listings.FindAsync(model, stopping)).CanSeed(entry)) away = SliceSet.Empty;
        PublishLost(model, GetUnavailable(model).Slices.Except(away.Slices).Except(held.Slices));
        if (!away.IsEmpty) swarm.Post(new CoreInput.HeldSlicesReported(model, away, inPlace));
        SetAway(model, away);
    }

    public SliceSet GetUnavailable(Hash256 model) => _away.GetValueOrDefault(model, SliceSet.Empty);

    /// <summary>Reports some of a model's temporarily unavailable slices as permanently lost.</summary>
    public void MarkLost(Hash256 model, SliceSet slices)
    {
        PublishLost(model, slices.Slices);
        SetAway(model, SliceSet.Create(GetUnavailable(model).Slices.Except(slices.Slices)));
    }

    public void PublishProgress(LocalReplica replica, long receivedBytes)
    {
        foreach (var slice in replica.Wanted)
            swarm.Post(new CoreInput.SliceFetchProgressed(
                replica.Entry.ModelId, slice, replica.Pieces.GetPercent(slice), replica.Pieces.GetPartMap(slice))
            {
                ReceivedBytes = receivedBytes,
            });
    }

    public void PublishCapacity()
    {
        var available = ledger.GetStatus().Where(d => d.AcceptsSlices).ToDictionary(
            d => d.Donation.Id,
            d => Math.Max(0, d.AvailableBytes + table.GetReclaimableBytes(d.Donation.Id)
                - PlannedMoveBytes.GetValueOrDefault(d.Donation.Id)));
        var largest = available.Values.DefaultIfEmpty(0).Max();
        // Nothing is fetched into the user's own files, or into a folder that failed to load.
        var constrained = table.Models.Values.Where(c => c.InPlace && c.Held.Count < c.Entry.Slices)
            .Select(c => c.Entry.ModelId).Concat(store.Unshared.List()).Select(model => (ModelId: model, Free: 0L))
            .Concat(table.Unavailable.Keys.Select(model => (ModelId: model, Free: available.Keys
                .Except(table.ListUnavailableDonations(model)).Select(id => available[id]).DefaultIfEmpty(0).Max())))
            .Where(m => m.Free < largest || m.Free == 0).GroupBy(m => m.ModelId, m => m.Free)
            .ToImmutableSortedDictionary(m => m.Key, m => m.Min());
        var reserved = table.Models.Values.Where(c => c.Reserved.Count > 0)
            .ToImmutableSortedDictionary(c => c.Entry.ModelId, c => SliceSet.Create(c.Reserved.Keys));
        // Report no space while paused, so that peers do not wait for this node's turn.
        var free = gate.IsPaused ? 0 : available.Values.Sum();
        swarm.Post(new CoreInput.CapacityChanged(largest, free, ledger.DonatedBytes)
        {
            AvailableByModel = constrained,
            Reserved = reserved,
            IsPaused = gate.IsPaused,
        });
    }

    private void SetAway(Hash256 model, SliceSet away)
    {
        if (away.IsEmpty) _away.Remove(model);
        else _away[model] = away;
        swarm.Post(new CoreInput.UnavailableSlicesChanged(model, away));
    }

    private void Withdraw(LocalReplica replica, int slice, string reason, SliceState to)
    {
        if (replica[slice] != SliceState.Held) return;
        PublishLost(replica.Entry.ModelId, [slice]);
        store.Models.WithdrawSlice(replica.GetFolder(slice).Key, slice);
        replica.SetState(slice, to);
        LogWithdrawn(replica.Entry.Model, slice, reason);
    }

    [LoggerMessage(2010, LogLevel.Warning, "{Model}: slice {Slice} is withdrawn: {Reason}")]
    private partial void LogWithdrawn(string model, int slice, string reason);

    [LoggerMessage(2071, LogLevel.Information, "{Model}: slice {Slice} has been repaired")]
    private partial void LogRepaired(string model, int slice);
}
