using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Records held slices in the store and advertises them. A slice is recorded before it is advertised, and withdrawn
/// from the network before anything else happens to it, so a crash never leaves a missing slice advertised.
/// </summary>
internal sealed partial class HoldingBook(
    SwarmInbox inbox, NodeStore store, DonationLedger ledger, CustodyTable table, CustodyWarnings warnings,
    WorkGate gate, ILogger<HoldingBook> log)
{
    // Reservations of stopped fetches whose data on disk has not been counted yet.
    private readonly List<SpaceReservation> _ended = [];

    // The donation of each model that is on an unavailable volume.
    private readonly Dictionary<Hash256, Guid> _awayIn = [];

    /// <summary>Records a durably stored slice, then advertises it.</summary>
    public void Hold(ModelCustody custody, int slice)
    {
        store.Models.MarkSliceVerified(custody.LocalKey, slice);
        EndDoubt(custody.LocalKey, slice);
        if (custody.Partial.Contains(slice))
            store.Models.Marks.SetPartial(custody.LocalKey, custody.Partial = custody.Partial.Without(slice));
        if (custody.Mending.Contains(slice)) LogMended(custody.Entry.Model, slice);
        custody.Move(slice, SliceState.Held);
        warnings.End(new CustodyWarnings.Files(custody.SaveFolder));
        if (custody.Donation is { } donation)
        {
            ledger.Accepted(donation);
            warnings.End(new CustodyWarnings.Space(donation));
        }
        if (custody.Reserved.Remove(slice, out var reservation))
        {
            // Data left by an earlier fetch of this slice is already counted.
            if (custody.Begun.Remove(slice)) _ended.Add(reservation);
            else reservation.Complete();
        }
        if (custody.InPlace) PublishHeld(custody);
        else if (custody.IsShared) inbox.Post(new CoreInput.SliceVerified(custody.Entry.ModelId, slice));
        PublishRoom();
    }

    /// <summary>Withdraws a slice and marks it missing. Does nothing if it is not held.</summary>
    public void Withdraw(ModelCustody custody, int slice, string reason) =>
        Withdraw(custody, slice, reason, SliceState.Missing);

    /// <summary>
    /// Withdraws a slice and marks it for re-verification, so that intact pieces are not fetched again.
    /// </summary>
    public void Doubt(ModelCustody custody, int slice, string reason)
    {
        Withdraw(custody, slice, reason, SliceState.Doubted);
        store.Scrubs.Doubt(custody.LocalKey, slice);
        PublishRoom();
    }

    /// <summary>Clears the suspect mark of a slice that is intact again.</summary>
    public void EndDoubt(LocalModelKey key, int slice)
    {
        store.Scrubs.EndDoubt(key, slice);
        warnings.End(new CustodyWarnings.Damage(key.Folder, slice));
    }

    /// <summary>Handles a failed fetch: releases its reservation and lets the core plan again.</summary>
    public void EndFetch(ModelCustody custody, int slice)
    {
        custody.Move(slice, SliceState.Missing);
        EndRoom(custody, slice);
        PublishFailed(custody.Entry.ModelId, slice);
    }

    /// <summary>
    /// Ends a slice's reservation. Its partial data stays on disk, so the space is free only after
    /// <see cref="CountEndedAsync"/>.
    /// </summary>
    public void EndRoom(ModelCustody custody, int slice)
    {
        if (!custody.Reserved.Remove(slice, out var reservation)) return;
        custody.Begun.Add(slice);
        _ended.Add(reservation);
    }

    /// <summary>
    /// Ends the reservation of a slice that the planner no longer wants. Its partial data becomes reclaimable, unless
    /// the slice was held before: then it may be the only data left.
    /// </summary>
    public void Drop(ModelCustody custody, int slice)
    {
        EndRoom(custody, slice);
        if (custody.SeeksStrays || custody.Partial.Contains(slice)) return;
        if (!store.Scrubs.Doubted(custody.LocalKey).Contains(slice)) custody.Dropped.Add(slice);
    }

    /// <summary>Recounts the donations in which fetches stopped, and frees their unused reservations.</summary>
    public async Task CountEndedAsync(CancellationToken stopping)
    {
        if (_ended.Count == 0) return;
        SpaceReservation[] ended = [.. _ended];
        _ended.Clear();
        foreach (var donation in ended.Select(room => room.Donation).Distinct())
            await ledger.RecountAsync(donation, stopping);
        foreach (var room in ended) room.Dispose();
        PublishRoom();
    }

    /// <summary>Notifies the core that a fetch failed.</summary>
    public void PublishFailed(Hash256 model, int slice)
    {
        PublishRoom();
        inbox.Post(new CoreInput.FetchFailed(model, slice));
    }

    /// <summary>Reports a model's held slices to the core.</summary>
    public void PublishHeld(ModelCustody custody)
    {
        if (!custody.IsShared) return;
        inbox.Post(new CoreInput.SlicesHeld(custody.Entry.ModelId, custody.Held, custody.InPlace));
    }

    /// <summary>Reports a model's trashed slices to the core.</summary>
    public void PublishTrash(ModelCustody custody)
    {
        if (custody.IsShared) inbox.Post(new CoreInput.TrashHeld(custody.Entry.ModelId, custody.Trash));
    }

    /// <summary>Retracts everything that was reported about a model.</summary>
    public void PublishDropped(Hash256 model)
    {
        _awayIn.Remove(model);
        inbox.Post(new CoreInput.ModelDropped(model));
    }

    /// <summary>Notifies the core that slices are no longer held.</summary>
    public void PublishLost(Hash256 model, IEnumerable<int> slices)
    {
        foreach (var slice in slices) inbox.Post(new CoreInput.SliceLost(model, slice));
    }

    /// <summary>Reports slices that the store records as held on a currently unavailable volume.</summary>
    public void PublishAway(LocalModel local)
    {
        if (table.Models.ContainsKey(local.Key.Model)) return;
        if (!local.Verified.IsEmpty) _awayIn[local.Key.Model] = local.Donation!.Value;
        inbox.Post(new CoreInput.SlicesHeld(local.Key.Model, local.Verified, InPlace: false));
        inbox.Post(new CoreInput.SlicesAway(local.Key.Model, local.Verified));
    }

    /// <summary>
    /// Whether a model's replica is on an unavailable volume. A model is served from one folder, so no second one is
    /// started: it would block the first when the volume returns.
    /// </summary>
    public bool IsAway(Hash256 model) => AwayAmong(ledger.Look()).Contains(model);

    /// <summary>Reports a model's fetch progress to the core.</summary>
    public void PublishProgress(ModelCustody custody)
    {
        foreach (var slice in custody.Wanted)
            inbox.Post(new CoreInput.SliceProgress(
                custody.Entry.ModelId, slice, custody.Pieces.Percent(slice), custody.Pieces.Parts(slice)));
    }

    /// <summary>Reports the space available for new slices to the core.</summary>
    public void PublishRoom()
    {
        var donations = ledger.Look();
        var rooms = donations.Where(d => d is { State: DonationState.Present, Rests: false })
            .ToDictionary(d => d.Donation.Id, d => d.RoomBytes + table.SpareBytesIn(d.Donation.Id));
        var largest = rooms.Values.DefaultIfEmpty(0).Max();
        // A model can only grow in its existing folder, and the owner's own files never grow.
        var tight = table.Models.Values.Where(c => c.Held.Count < c.Entry.Slices)
            .Select(c => (c.Entry.ModelId, Room: c.Donation is { } id ? rooms.GetValueOrDefault(id) : 0))
            .Concat(AwayAmong(donations).Concat(store.Unshared.List()).Select(model => (ModelId: model, Room: 0L)))
            .Where(m => m.Room < largest).GroupBy(m => m.ModelId, m => m.Room)
            .ToImmutableSortedDictionary(m => m.Key, m => m.Min());
        var reserved = table.Models.Values.Where(c => c.Reserved.Count > 0)
            .ToImmutableSortedDictionary(c => c.Entry.ModelId, c => SliceSet.Of(c.Reserved.Keys));
        // Report no space while paused, so that peers do not wait for this node's turn.
        var free = gate.IsPaused ? 0 : rooms.Values.Sum();
        inbox.Post(new CoreInput.RoomChanged(largest, free, ledger.DonatedBytes)
        {
            ModelRooms = tight,
            Reserved = reserved,
            IsPaused = gate.IsPaused,
        });
    }

    private IEnumerable<Hash256> AwayAmong(IEnumerable<DonationStatus> donations) => _awayIn
        .Where(away => donations.Any(d => d.Donation.Id == away.Value && d.State == DonationState.Away))
        .Select(away => away.Key).Where(model => !table.Models.ContainsKey(model));

    private void Withdraw(ModelCustody custody, int slice, string reason, SliceState to)
    {
        if (custody[slice] != SliceState.Held) return;
        PublishLost(custody.Entry.ModelId, [slice]);
        store.Models.WithdrawSlice(custody.LocalKey, slice);
        custody.Move(slice, to);
        LogWithdrawn(custody.Entry.Model, slice, reason);
    }

    [LoggerMessage(2010, LogLevel.Warning, "{Model}: slice {Slice} is withdrawn: {Reason}")]
    private partial void LogWithdrawn(string model, int slice, string reason);

    [LoggerMessage(2071, LogLevel.Information, "{Model}: slice {Slice} is repaired and held again")]
    private partial void LogMended(string model, int slice);
}
