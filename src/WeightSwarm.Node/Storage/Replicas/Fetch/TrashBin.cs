using Microsoft.Extensions.Logging;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Manages released slices. They stay in place, are served on request, and can be restored without a fetch. They are
/// deleted on expiry, or earlier if the owner or planner needs the space. Nothing else in the daemon deletes verified
/// data, except <see cref="ModelDeletion"/> at the owner's request.
/// </summary>
internal sealed partial class TrashBin(
    NodeStore store, DonationLedger ledger, SwarmInbox inbox, Clock clock, CustodyTable table,
    CustodyWarnings warnings, HoldingBook holdings, ModelTorrents torrents, IdenticalFiles identical,
    LocalModels locals, ILogger<TrashBin> log)
{
    private const long EraseAgainMs = 60_000;

    /// <summary>Trashes a slice whose release the core has already announced.</summary>
    public void Put(CoreOutput.MoveToTrash release)
    {
        if (!table.Models.TryGetValue(release.Model, out var custody) || custody.InPlace ||
            custody[release.Slice] != SliceState.Held) return;
        if (!store.Trash.Put(
            custody.LocalKey, release.Slice, release.Reason, release.CopiesLeft, release.Unproven)) return;
        custody.Move(release.Slice, SliceState.Trash);
        if (release.Unproven)
            LogUnproven(custody.Entry.Model, release.Slice, release.CopiesLeft);
        else
            LogReleased(custody.Entry.Model, release.Slice, release.Reason, release.CopiesLeft);
    }

    /// <summary>
    /// Restores a slice from the trash. Returns false if it is not there, or its donation accepts nothing.
    /// </summary>
    public bool TakeBack(ModelCustody custody, int slice)
    {
        if (custody[slice] != SliceState.Trash || custody.Donation is not { } donation) return false;
        if (ledger.Look(donation) is not { State: DonationState.Present }) return false;
        if (!store.Trash.TakeBack(custody.LocalKey, slice)) return false;
        custody.Move(slice, SliceState.Held);
        if (custody.IsShared) inbox.Post(new CoreInput.SliceVerified(custody.Entry.ModelId, slice));
        LogTakenBack(custody.Entry.Model, slice);
        return true;
    }

    /// <summary>
    /// Restores all slices released by a drain, except those of unshared models. Returns their number.
    /// </summary>
    public int TakeBackDrained()
    {
        var (unshared, back) = (store.Unshared.List(), 0);
        foreach (var item in store.Trash.List())
        {
            if (item.Reason != ReleaseReason.Drain || unshared.Contains(item.Key.Model)) continue;
            if (!table.Models.TryGetValue(item.Key.Model, out var custody) || custody.LocalKey != item.Key) continue;
            if (TakeBack(custody, item.Slice)) back++;
        }
        return back;
    }

    /// <summary>
    /// Deletes trash that has expired, is in an overfull donation, or whose deletion a crash interrupted.
    /// </summary>
    public async Task UpdateAsync(IEnumerable<DonationStatus> donations, Pace pace, CancellationToken stopping)
    {
        var now = store.Deadlines.Read();
        var shortage = donations.ToDictionary(s => s.Donation.Id, ReleaseDemands.ShortOf);
        foreach (var (donation, _) in shortage.Where(s => s.Value > 0)) await EmptyDroppedAsync(donation, stopping);
        await EmptyLeftByOthersAsync(stopping);
        foreach (var model in store.Trash.List().GroupBy(t => t.Key))
        {
            if (!table.Models.TryGetValue(model.Key.Model, out var custody) || custody.LocalKey != model.Key) continue;
            if (clock.Now.MonotonicMs < custody.EraseNotBeforeMs) continue;
            if (custody.Donation is not { } donation || !shortage.TryGetValue(donation, out var wanted)) continue;
            List<int> due = [];
            foreach (var item in model)
            {
                if (!item.Emptying && now - item.TrashedMs < pace.TrashMs && wanted <= 0) continue;
                due.Add(item.Slice);
                wanted -= custody.Entry.SliceBytes(item.Slice);
            }
            shortage[donation] = wanted;
            // Let a fetch into the same folder finish first, unless the space is needed now.
            if (due.Count > 0 && (wanted > 0 || !custody.IsBusy)) await EmptyAsync(custody, SliceSet.Of(due), stopping);
        }
    }

    /// <summary>
    /// Frees space in a donation: first the partial data of cancelled fetches, then the trash, oldest first. Returns
    /// whether <paramref name="bytes"/> is now available.
    /// </summary>
    public async Task<bool> MakeRoomAsync(Guid donation, long bytes, CancellationToken stopping)
    {
        if (ledger.Look(donation)?.RoomBytes < bytes) await EmptyDroppedAsync(donation, stopping);
        foreach (var item in store.Trash.List())
        {
            if (ledger.Look(donation) is not { State: DonationState.Present, Rests: false } status) return false;
            if (status.RoomBytes >= bytes) return true;
            if (table.Models.TryGetValue(item.Key.Model, out var custody) && custody.LocalKey == item.Key &&
                custody.Donation == donation)
                await EmptyAsync(custody, SliceSet.Of([item.Slice]), stopping);
        }
        return ledger.Look(donation) is { State: DonationState.Present } last && last.RoomBytes >= bytes;
    }

    /// <summary>Deletes the partial data of cancelled fetches.</summary>
    private async Task EmptyDroppedAsync(Guid donation, CancellationToken stopping)
    {
        foreach (var custody in table.Models.Values.Where(c => c.Donation == donation && c.DroppedBytes > 0))
            await EmptyAsync(custody, SliceSet.Of(custody.Dropped), stopping);
    }

    /// <summary>Deletes the unheld ranges of files that are no longer shared with another model.</summary>
    private async Task EmptyLeftByOthersAsync(CancellationToken stopping)
    {
        foreach (var custody in table.Models.Values.Where(c => c.LeftByOthers.Count > 0 && !c.IsBusy && !c.SeeksStrays))
        {
            var slices = SliceSet.Of(custody.LeftByOthers.Except(store.Scrubs.Doubted(custody.LocalKey)));
            custody.LeftByOthers.Clear();
            if (!slices.IsEmpty && !custody.ChecksFirst) await EmptyAsync(custody, slices, stopping);
        }
    }

    /// <summary>Whether a model has no data, no running fetches and no pending deletions.</summary>
    public bool IsEmpty(ModelCustody custody) =>
        !custody.SeeksStrays && custody.NotMissing.IsEmpty && custody.Partial.IsEmpty
        && store.Trash.List().All(item => item.Key != custody.LocalKey);

    /// <summary>Deletes an empty model's folder and removes it from the store.</summary>
    public async Task RemoveFolderAsync(ModelCustody custody, CancellationToken stopping)
    {
        await torrents.LeaveAsync(custody, stopping);
        var about = new CustodyWarnings.Files(custody.SaveFolder);
        try
        {
            await locals.OnDeletingAsync(custody.Donation!.Value, stopping);
            var gone = await Task.Run(
                () => SliceEraser.EraseAll(custody.Content, custody.DiskFiles, custody.SaveFolder), stopping);
            if (!gone) LogNotEmpty(custody.SaveFolder);
            locals.Forget(custody.LocalKey);
            warnings.End(about);
        }
        catch (Exception e) when (e is IOException and not StoreException or UnauthorizedAccessException)
        {
            warnings.Set(
                about, $"{custody.Entry.Model}: cannot remove {custody.SaveFolder}: {e.Message}",
                LookWhose(custody));
        }
        holdings.PublishRoom();
    }

    /// <summary>
    /// Permanently deletes slices or their partial data. The order matters: mark them in the store, notify the network,
    /// close the files in the engine, and only then modify the files.
    /// </summary>
    private async Task EmptyAsync(ModelCustody custody, SliceSet slices, CancellationToken stopping)
    {
        store.Trash.BeginEmptying(custody.LocalKey, slices.Slices);
        foreach (var slice in slices.Slices.Where(custody.Trash.Contains)) custody.Move(slice, SliceState.Missing);
        holdings.PublishTrash(custody);
        await torrents.CloseAsync(custody, stopping);
        // Keep suspect slices, whose intact pieces a repair reuses, and slices that were fetched again after a failed
        // deletion.
        var unscanned = custody.SeeksStrays ? Enumerable.Range(0, custody.Entry.Slices).Except(slices.Slices) : [];
        var kept = SliceSet.Of([.. custody.NotMissing.Slices, .. custody.Partial.Slices, .. unscanned]);
        custody.Dropped.ExceptWith(slices.Slices);
        custody.Pieces.Forget(SliceSet.Of(slices.Slices.Where(slice => !kept.Contains(slice))));
        var others = DonatedFile.Of(custody).Where(file => file.Slices.Any(slices.Contains))
            .SelectMany(identical.OtherNamesOf).ToList();
        await EraseAsync(custody, slices, kept, stopping);
        IdenticalFiles.NoteUnlinked(others);
        if (IsEmpty(custody)) await RemoveFolderAsync(custody, stopping);
        else await torrents.ReturnAsync(custody, custody.PiecesHere(), stopping);
        if (custody.Donation is { } donation) await ledger.RecountAsync(donation, stopping);
    }

    private async Task EraseAsync(ModelCustody custody, SliceSet slices, SliceSet kept, CancellationToken stopping)
    {
        try
        {
            // An older backup of the store must not claim these slices again.
            if (custody.Donation is { } emptied) ledger.RaiseGeneration(emptied);
            var left = await Task.Run(
                () => SliceEraser.Erase(custody.Content, custody.DiskFiles, custody.SaveFolder, slices, kept),
                stopping);
            store.Trash.Emptied(custody.LocalKey, slices.Slices);
            LogEmptied(custody.Entry.Model, slices.Count, left);
        }
        catch (Exception e) when (e is IOException and not StoreException or UnauthorizedAccessException)
        {
            // They stay marked, so the deletion is retried.
            custody.EraseNotBeforeMs = clock.Now.MonotonicMs + EraseAgainMs;
            warnings.Set(new CustodyWarnings.Files(custody.SaveFolder),
                $"{custody.Entry.Model}: cannot empty its trash: {e.Message}", LookWhose(custody));
        }
    }

    private static string LookWhose(ModelCustody custody) =>
        $"Check who owns the files: `ls -lR {ShellText.Word(custody.SaveFolder)}`";

    [LoggerMessage(2060, LogLevel.Information,
        "{Model}: released slice {Slice} ({Reason}): {Copies} audited replicas exist elsewhere")]
    private partial void LogReleased(string model, int slice, ReleaseReason reason, int copies);

    [LoggerMessage(2061, LogLevel.Warning,
        "{Model}: released slice {Slice} at the owner's deadline: {Copies} replicas are known elsewhere, none audited")]
    private partial void LogUnproven(string model, int slice, int copies);

    [LoggerMessage(2062, LogLevel.Information, "{Model}: restored slice {Slice} from the trash")]
    private partial void LogTakenBack(string model, int slice);

    [LoggerMessage(2063, LogLevel.Information,
        "{Model}: deleted {Slices} slices from the trash; {Left} bytes in shared files could not be freed")]
    private partial void LogEmptied(string model, int slices, long left);

    [LoggerMessage(2064, LogLevel.Warning, "{Folder} has files that do not belong to this program; they are kept")]
    private partial void LogNotEmpty(string folder);
}
