using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>Starts and cancels slice fetches for the planner.</summary>
internal sealed class SliceFetcher(
    FetchQueue queue, DonationLedger ledger, CustodyTable table, HoldingBook holdings, ModelTorrents torrents,
    TrashBin trash, ModelOpener opener, LeftoverReader leftovers, SliceSecurer securer, IdenticalFiles identical,
    SharedDamage shared)
{
    /// <summary>Starts fetching a slice.</summary>
    public Task TakeAsync(Hash256 model, int slice, CancellationToken stopping)
    {
        if (table.Models.TryGetValue(model, out var custody)) return FetchAsync(custody, slice, stopping);
        opener.Prepare(model, slice, stopping);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Starts or fails the waiting fetches once a model's metadata has arrived or proved unavailable.
    /// </summary>
    public async Task PreparedAsync(FetchQueue.Prepared prepared, CancellationToken stopping)
    {
        var slices = opener.Take(prepared);
        if (slices.Count == 0) return;
        var custody = prepared.Content is { } content && !holdings.IsAway(prepared.Model)
            && slices.Max() < content.Entry.Slices
            ? await opener.OpenAsync(content, slices.Max(content.Entry.SliceBytes), stopping)
            : null;
        foreach (var slice in slices)
            if (custody is null) holdings.PublishFailed(prepared.Model, slice);
            else await FetchAsync(custody, slice, stopping);
    }

    /// <summary>
    /// Cancels a fetch that the planner no longer wants. A held slice is unaffected; it is released separately.
    /// </summary>
    public async Task GiveUpAsync(Hash256 model, int slice, CancellationToken stopping)
    {
        opener.Forget(model, slice);
        // Repairs continue even if the planner no longer needs the slice, because most of the data is present.
        if (!table.Models.TryGetValue(model, out var custody) || custody.Mending.Contains(slice)
            || slice >= custody.Entry.Slices
            || custody[slice] is not (SliceState.Reading or SliceState.Fetching)) return;
        custody.Move(slice, SliceState.Missing);
        holdings.Drop(custody, slice);
        await torrents.PrioritiseAsync(custody, stopping);
    }

    /// <summary>Fails all of a model's fetches, so that the core can plan them again.</summary>
    public async Task GiveUpAllAsync(ModelCustody custody, CancellationToken stopping)
    {
        foreach (var slice in custody.Wanted) await GiveUpAsync(custody, slice, stopping);
    }

    /// <summary>Fails a fetch, so that the core can plan it again.</summary>
    public async Task GiveUpAsync(ModelCustody custody, int slice, CancellationToken stopping)
    {
        await GiveUpAsync(custody.Entry.ModelId, slice, stopping);
        holdings.PublishFailed(custody.Entry.ModelId, slice);
    }

    /// <summary>Applies a scan of an earlier run's data, and fetches only the missing pieces.</summary>
    public async Task LookedAsync(FetchQueue.Looked looked, CancellationToken stopping)
    {
        var custody = looked.Custody;
        if (!table.Has(custody)) return;
        var here = leftovers.Take(looked);
        foreach (var finding in looked.Findings) shared.Found(custody, finding);
        leftovers.ReadWhatWaits(custody, stopping);
        // The engine learns which pieces are present only when a torrent is added.
        if (here > 0) await torrents.RenewAsync(custody, stopping);
        if (!table.Has(custody)) return;
        await torrents.PrioritiseAsync(custody, stopping);
        await torrents.ConnectAsync(custody, stopping);
        foreach (var finding in looked.Findings) securer.SecureIfComplete(custody, finding.Slice, stopping);
    }

    private async Task FetchAsync(ModelCustody custody, int slice, CancellationToken stopping)
    {
        if (!custody.IsShared || slice >= custody.Entry.Slices)
        {
            holdings.PublishFailed(custody.Entry.ModelId, slice);
            return;
        }
        // A suspect slice is already being re-verified; only its corrupt pieces will be fetched.
        if (custody[slice] is not (SliceState.Missing or SliceState.Trash) || trash.TakeBack(custody, slice)) return;
        await holdings.CountEndedAsync(stopping);
        var bytes = custody.Entry.SliceBytes(slice);
        var hasRoom = custody[slice] == SliceState.Missing && custody.Donation is { } wanted
            && await trash.MakeRoomAsync(wanted, bytes, stopping);
        if (hasRoom && !table.Has(custody))
        {
            // The model had only trash, and freeing space removed it. Start again.
            queue.Start(custody.Entry.ModelId, slice);
            return;
        }
        if (!hasRoom || ledger.TryReserve(custody.Donation!.Value, bytes) is not { } reservation)
        {
            holdings.PublishFailed(custody.Entry.ModelId, slice);
            return;
        }
        custody.Reserved[slice] = reservation;
        if (identical.Link(custody, slice))
        {
            custody.Unread = custody.Unread.With(slice);
            custody.Begun.Add(slice);
        }
        ExportedFiles.Unprotect(custody, slice);
        custody.Move(slice, custody.Unread.Contains(slice) ? SliceState.Reading : SliceState.Fetching);
        holdings.PublishRoom();
        if (custody.Stopped) await torrents.RestartAsync(custody, stopping);
        if (custody[slice] == SliceState.Reading) leftovers.ReadWhatWaits(custody, stopping);
        if (custody[slice] != SliceState.Fetching) return;
        await torrents.PrioritiseAsync(custody, stopping);
        await torrents.ConnectAsync(custody, stopping);
        securer.SecureIfComplete(custody, slice, stopping);
    }
}
