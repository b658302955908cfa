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
/// What was given up rests where it lies, is served on request, and comes back without a fetch if it is wanted again.
/// It is deleted when its time is over, and before that where the owner or the planner needs the space. Nothing else
/// in the daemon deletes a verified byte, except <see cref="ModelDeletion"/> on the owner's order.
/// </summary>
internal sealed partial class TrashBin(
    NodeStore store, DonationLedger ledger, SwarmInbox inbox, Clock clock, CustodyTable table,
    CustodyWarnings warnings, HoldingBook holdings, ModelTorrents torrents, IdenticalFiles identical,
    LocalModels locals, ILogger<TrashBin> log)
{
    private const long EraseAgainMs = 60_000;

    /// <summary>The core gave a slice up, and has told the network so.</summary>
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

    /// <summary>Takes a slice up again; false when it is not in the trash, or its donation takes nothing.</summary>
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
    /// Takes up everything again that a drain gave up, but for models that the owner shares no more. Answers how many
    /// slices.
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

    /// <summary>Empties what is due: its time over, its donation too full, or a deletion that a crash cut
    /// short.</summary>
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
            // A fetch into the same folder is let finish first, unless the space is needed now.
            if (due.Count > 0 && (wanted > 0 || !custody.IsBusy)) await EmptyAsync(custody, SliceSet.Of(due), stopping);
        }
    }

    /// <summary>Frees so much of a donation: first parts of slices that are fetched no further, then the trash, the
    /// oldest first. Answers whether there was that much.</summary>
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

    /// <summary>Deletes what is here of slices that are fetched no further.</summary>
    private async Task EmptyDroppedAsync(Guid donation, CancellationToken stopping)
    {
        foreach (var custody in table.Models.Values.Where(c => c.Donation == donation && c.DroppedBytes > 0))
            await EmptyAsync(custody, SliceSet.Of(custody.Dropped), stopping);
    }

    /// <summary>Deletes what models do not hold of files that have become theirs alone.</summary>
    private async Task EmptyLeftByOthersAsync(CancellationToken stopping)
    {
        foreach (var custody in table.Models.Values.Where(c => c.LeftByOthers.Count > 0 && !c.IsBusy && !c.SeeksStrays))
        {
            var slices = SliceSet.Of(custody.LeftByOthers.Except(store.Scrubs.Doubted(custody.LocalKey)));
            custody.LeftByOthers.Clear();
            if (!slices.IsEmpty && !custody.ChecksFirst) await EmptyAsync(custody, slices, stopping);
        }
    }

    /// <summary>Whether nothing of a model is here or on its way, and nothing waits to be deleted.</summary>
    public bool IsEmpty(ModelCustody custody) =>
        !custody.SeeksStrays && custody.NotMissing.IsEmpty && custody.Partial.IsEmpty
        && store.Trash.List().All(item => item.Key != custody.LocalKey);

    /// <summary>Of a model that is empty, the folder goes, and the store forgets it.</summary>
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
                about, $"{custody.Entry.Model}: {custody.SaveFolder} cannot be removed: {e.Message}",
                LookWhose(custody));
        }
        holdings.PublishRoom();
    }

    /// <summary>
    /// Deletes slices, or what is here of them, for good. First the store says that their bytes are worth nothing, then
    /// the network is told, then the engine lets go of the files, and only then they change.
    /// </summary>
    private async Task EmptyAsync(ModelCustody custody, SliceSet slices, CancellationToken stopping)
    {
        store.Trash.BeginEmptying(custody.LocalKey, slices.Slices);
        foreach (var slice in slices.Slices.Where(custody.Trash.Contains)) custody.Move(slice, SliceState.Missing);
        holdings.PublishTrash(custody);
        await torrents.CloseAsync(custody, stopping);
        // A slice in doubt is read before it is mended: what of it is right stays. And one that could not be deleted
        // at once may have been fetched again since.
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
            // A backup of the store from before this must not vouch for them again.
            if (custody.Donation is { } emptied) ledger.RaiseGeneration(emptied);
            var left = await Task.Run(
                () => SliceEraser.Erase(custody.Content, custody.DiskFiles, custody.SaveFolder, slices, kept),
                stopping);
            store.Trash.Emptied(custody.LocalKey, slices.Slices);
            LogEmptied(custody.Entry.Model, slices.Count, left);
        }
        catch (Exception e) when (e is IOException and not StoreException or UnauthorizedAccessException)
        {
            // They stay marked, and are tried again.
            custody.EraseNotBeforeMs = clock.Now.MonotonicMs + EraseAgainMs;
            warnings.Set(new CustodyWarnings.Files(custody.SaveFolder),
                $"{custody.Entry.Model}: its trash cannot be emptied: {e.Message}", LookWhose(custody));
        }
    }

    private static string LookWhose(ModelCustody custody) =>
        $"Look whose the files are: `ls -lR {ShellText.Word(custody.SaveFolder)}`";

    [LoggerMessage(2060, LogLevel.Information,
        "{Model}: slice {Slice} is given up ({Reason}): {Copies} copies elsewhere are proven")]
    private partial void LogReleased(string model, int slice, ReleaseReason reason, int copies);

    [LoggerMessage(2061, LogLevel.Warning,
        "{Model}: slice {Slice} is given up at the owner's deadline: {Copies} copies elsewhere are known, none proven")]
    private partial void LogUnproven(string model, int slice, int copies);

    [LoggerMessage(2062, LogLevel.Information, "{Model}: slice {Slice} is taken back from the trash")]
    private partial void LogTakenBack(string model, int slice);

    [LoggerMessage(2063, LogLevel.Information,
        "{Model}: {Slices} slices are deleted from the trash; {Left} bytes of shared files could not be given back")]
    private partial void LogEmptied(string model, int slices, long left);

    [LoggerMessage(2064, LogLevel.Warning, "{Folder} has files that are not this program's; they stay")]
    private partial void LogNotEmpty(string folder);
}
