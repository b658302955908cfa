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
/// What this node vouches for, in its store and before the network. A slice is recorded before it is advertised, and
/// withdrawn from the network before anything else happens to it: so no crash leaves something advertised that is not
/// there.
/// </summary>
internal sealed partial class HoldingBook(
    SwarmInbox inbox, NodeStore store, DonationLedger ledger, CustodyTable table, CustodyWarnings warnings,
    WorkGate gate, ILogger<HoldingBook> log)
{
    // Room of fetches that have ended; what they left on the disk is not counted yet.
    private readonly List<SpaceReservation> _ended = [];

    // The donation of each model that was found away with it.
    private readonly Dictionary<Hash256, Guid> _awayIn = [];

    /// <summary>A slice is on disk for good: recorded, and only then advertised.</summary>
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
            // What an ended fetch of it had left is counted already.
            if (custody.Begun.Remove(slice)) _ended.Add(reservation);
            else reservation.Complete();
        }
        if (custody.InPlace) PublishHeld(custody);
        else if (custody.IsShared) inbox.Post(new CoreInput.SliceVerified(custody.Entry.ModelId, slice));
        PublishRoom();
    }

    /// <summary>A slice can no longer be vouched for. Nothing happens when it was not held.</summary>
    public void Withdraw(ModelCustody custody, int slice, string reason) =>
        Withdraw(custody, slice, reason, SliceState.Missing);

    /// <summary>The same, and it is to be read: what of it is right need not be fetched.</summary>
    public void Doubt(ModelCustody custody, int slice, string reason)
    {
        Withdraw(custody, slice, reason, SliceState.Doubted);
        store.Scrubs.Doubt(custody.LocalKey, slice);
        PublishRoom();
    }

    /// <summary>Every byte of a slice is right again.</summary>
    public void EndDoubt(LocalModelKey key, int slice)
    {
        store.Scrubs.EndDoubt(key, slice);
        warnings.End(new CustodyWarnings.Damage(key.Folder, slice));
    }

    /// <summary>A fetch came to nothing: its room is free again, and the core may plan anew.</summary>
    public void EndFetch(ModelCustody custody, int slice)
    {
        custody.Move(slice, SliceState.Missing);
        EndRoom(custody, slice);
        PublishFailed(custody.Entry.ModelId, slice);
    }

    /// <summary>
    /// A slice is fetched no further. What is here of it stays, so its room is free only after
    /// <see cref="CountEndedAsync"/>.
    /// </summary>
    public void EndRoom(ModelCustody custody, int slice)
    {
        if (!custody.Reserved.Remove(slice, out var reservation)) return;
        custody.Begun.Add(slice);
        _ended.Add(reservation);
    }

    /// <summary>The same, for the plan does not want it: what is here of it gives way to others, unless it was held
    /// before. Then it may be all that is left.</summary>
    public void Drop(ModelCustody custody, int slice)
    {
        EndRoom(custody, slice);
        if (custody.SeeksStrays || custody.Partial.Contains(slice)) return;
        if (!store.Scrubs.Doubted(custody.LocalKey).Contains(slice)) custody.Dropped.Add(slice);
    }

    /// <summary>Counts the donations in which fetches have ended, and frees what they did not use.</summary>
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

    /// <summary>Tells the core that a slice could not be fetched.</summary>
    public void PublishFailed(Hash256 model, int slice)
    {
        PublishRoom();
        inbox.Post(new CoreInput.FetchFailed(model, slice));
    }

    /// <summary>Tells the core all that is held of a model.</summary>
    public void PublishHeld(ModelCustody custody)
    {
        if (!custody.IsShared) return;
        inbox.Post(new CoreInput.SlicesHeld(custody.Entry.ModelId, custody.Held, custody.InPlace));
    }

    /// <summary>Tells the core what of a model lies in the trash.</summary>
    public void PublishTrash(ModelCustody custody)
    {
        if (custody.IsShared) inbox.Post(new CoreInput.TrashHeld(custody.Entry.ModelId, custody.Trash));
    }

    /// <summary>Retracts everything that was reported of a model.</summary>
    public void PublishDropped(Hash256 model)
    {
        _awayIn.Remove(model);
        inbox.Post(new CoreInput.ModelDropped(model));
    }

    /// <summary>Tells the core that slices are not held any more.</summary>
    public void PublishLost(Hash256 model, IEnumerable<int> slices)
    {
        foreach (var slice in slices) inbox.Post(new CoreInput.SliceLost(model, slice));
    }

    /// <summary>Tells the core what is held by this node's own word, on a volume that cannot be reached now.</summary>
    public void PublishAway(LocalModel local)
    {
        if (table.Models.ContainsKey(local.Key.Model)) return;
        if (!local.Verified.IsEmpty) _awayIn[local.Key.Model] = local.Donation!.Value;
        inbox.Post(new CoreInput.SlicesHeld(local.Key.Model, local.Verified, InPlace: false));
        inbox.Post(new CoreInput.SlicesAway(local.Key.Model, local.Verified));
    }

    /// <summary>
    /// Whether what this node has of a model is on a volume that is away. A model is served from one folder, so no
    /// other is begun for it: that would keep the first from being served when it is back.
    /// </summary>
    public bool IsAway(Hash256 model) => AwayAmong(ledger.Look()).Contains(model);

    /// <summary>Tells the core how far the fetches of a model have come.</summary>
    public void PublishProgress(ModelCustody custody)
    {
        foreach (var slice in custody.Wanted)
            inbox.Post(new CoreInput.SliceProgress(
                custody.Entry.ModelId, slice, custody.Pieces.Percent(slice), custody.Pieces.Parts(slice)));
    }

    /// <summary>Tells the core what another slice may take now.</summary>
    public void PublishRoom()
    {
        var donations = ledger.Look();
        var rooms = donations.Where(d => d is { State: DonationState.Present, Rests: false })
            .ToDictionary(d => d.Donation.Id, d => d.RoomBytes + table.SpareBytesIn(d.Donation.Id));
        var largest = rooms.Values.DefaultIfEmpty(0).Max();
        // A model that has a folder grows there, and an owner's own files never do.
        var tight = table.Models.Values.Where(c => c.Held.Count < c.Entry.Slices)
            .Select(c => (c.Entry.ModelId, Room: c.Donation is { } id ? rooms.GetValueOrDefault(id) : 0))
            .Concat(AwayAmong(donations).Concat(store.Unshared.List()).Select(model => (ModelId: model, Room: 0L)))
            .Where(m => m.Room < largest).GroupBy(m => m.ModelId, m => m.Room)
            .ToImmutableSortedDictionary(m => m.Key, m => m.Min());
        var reserved = table.Models.Values.Where(c => c.Reserved.Count > 0)
            .ToImmutableSortedDictionary(c => c.Entry.ModelId, c => SliceSet.Of(c.Reserved.Keys));
        // Others need not wait for the turn of a node that rests.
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

    [LoggerMessage(2071, LogLevel.Information, "{Model}: slice {Slice} is whole and held again")]
    private partial void LogMended(string model, int slice);
}
