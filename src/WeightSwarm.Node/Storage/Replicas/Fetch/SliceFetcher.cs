using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>From "take this slice" to its pieces being asked for, and back.</summary>
internal sealed class SliceFetcher(
    FetchQueue queue, DonationLedger ledger, CustodyTable table, HoldingBook holdings, ModelTorrents torrents,
    TrashBin trash, ModelOpener opener, LeftoverReader leftovers, SliceSecurer securer, IdenticalFiles identical,
    SharedDamage shared)
{
    /// <summary>The plan wants a slice.</summary>
    public Task TakeAsync(Hash256 model, int slice, CancellationToken stopping)
    {
        if (table.Models.TryGetValue(model, out var custody)) return FetchAsync(custody, slice, stopping);
        opener.Prepare(model, slice, stopping);
        return Task.CompletedTask;
    }

    /// <summary>The content of a model is here, or cannot be had.</summary>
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

    /// <summary>The plan does not want a slice any more. One that is held stays: that is given up on another
    /// way.</summary>
    public async Task GiveUpAsync(Hash256 model, int slice, CancellationToken stopping)
    {
        opener.Forget(model, slice);
        // What the plan does not need any more is mended all the same: almost all of it is here.
        if (!table.Models.TryGetValue(model, out var custody) || custody.Mending.Contains(slice)
            || slice >= custody.Entry.Slices
            || custody[slice] is not (SliceState.Reading or SliceState.Fetching)) return;
        custody.Move(slice, SliceState.Missing);
        holdings.Drop(custody, slice);
        await torrents.PrioritiseAsync(custody, stopping);
    }

    /// <summary>None of a model's fetches can go on: the core may plan them anew.</summary>
    public async Task GiveUpAllAsync(ModelCustody custody, CancellationToken stopping)
    {
        foreach (var slice in custody.Wanted) await GiveUpAsync(custody, slice, stopping);
    }

    /// <summary>A fetch cannot go on: the core may plan it anew.</summary>
    public async Task GiveUpAsync(ModelCustody custody, int slice, CancellationToken stopping)
    {
        await GiveUpAsync(custody.Entry.ModelId, slice, stopping);
        holdings.PublishFailed(custody.Entry.ModelId, slice);
    }

    /// <summary>What an earlier run left was read: only the rest is fetched.</summary>
    public async Task LookedAsync(FetchQueue.Looked looked, CancellationToken stopping)
    {
        var custody = looked.Custody;
        if (!table.Has(custody)) return;
        var here = leftovers.Take(looked);
        foreach (var finding in looked.Findings) shared.Found(custody, finding);
        leftovers.ReadWhatWaits(custody, stopping);
        // The engine has to be told what is here, and learns that only when a torrent is added.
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
        // What is in doubt is being read, and then only what is bad of it is fetched.
        if (custody[slice] is not (SliceState.Missing or SliceState.Trash) || trash.TakeBack(custody, slice)) return;
        await holdings.CountEndedAsync(stopping);
        var bytes = custody.Entry.SliceBytes(slice);
        var hasRoom = custody[slice] == SliceState.Missing && custody.Donation is { } wanted
            && await trash.MakeRoomAsync(wanted, bytes, stopping);
        if (hasRoom && !table.Has(custody))
        {
            // All that was here of it lay in the trash, and has made room: it begins anew.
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
