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
/// Manages the trash: slices that the node no longer keeps but has not deleted yet. They stay in place, are served on
/// request, and can be restored without a fetch. They are deleted on expiry, or earlier if the owner or planner needs
/// the space. Nothing else in the daemon deletes verified data, except <see cref="DeleteModelOperation"/> at the
/// owner's request.
/// </summary>
internal sealed partial class SliceTrashBin(
    NodeStore store, DonationLedger ledger, SwarmInbox inbox, Clock clock, ReplicaTable table,
    ReplicaWarnings warnings, StoredSliceTracker holdings, ModelTorrentManager torrents, IdenticalFileFinder identical,
    LocalModelSeeder locals, ILogger<SliceTrashBin> log)
{
    private const long EraseRetryMs = 60_000;

    /// <summary>Moves a slice to the trash. Peers have already been told that this node no longer keeps it.</summary>
    public void Put(CoreOutput.MoveToTrash release)
    {
        if (!table.Models.TryGetValue(release.Model, out var replica) || replica.InPlace ||
            replica[release.Slice] != SliceState.Held) return;
        if (!store.Trash.Put(
            replica.LocalKey, release.Slice, release.Reason, release.CopiesLeft, release.Unproven)) return;
        replica.SetState(release.Slice, SliceState.Trash);
        if (release.Unproven)
            LogUnproven(replica.Entry.Model, release.Slice, release.CopiesLeft);
        else
            LogReleased(replica.Entry.Model, release.Slice, release.Reason, release.CopiesLeft);
    }

    /// <summary>Restores a trashed slice; false if it is not in the trash or its folder accepts no data.</summary>
    public bool Restore(LocalReplica replica, int slice)
    {
        if (replica[slice] != SliceState.Trash || replica.Donation is not { } donation) return false;
        if (ledger.GetStatus(donation) is not { State: DonatedFolderState.Present }) return false;
        if (!store.Trash.Restore(replica.LocalKey, slice)) return false;
        replica.SetState(slice, SliceState.Held);
        if (replica.IsShared) inbox.Post(new CoreInput.SliceVerified(replica.Entry.ModelId, slice));
        LogRestored(replica.Entry.Model, slice);
        return true;
    }

    /// <summary>
    /// Restores the slices that were trashed while the node was handing off its data (draining), and returns their
    /// number. Skips models that are no longer shared.
    /// </summary>
    public int RestoreDrained()
    {
        var (unshared, restored) = (store.Unshared.List(), 0);
        foreach (var item in store.Trash.List())
        {
            if (item.Reason != SliceDeletionReason.Drain || unshared.Contains(item.Key.Model)) continue;
            if (!table.Models.TryGetValue(item.Key.Model, out var replica) || replica.LocalKey != item.Key) continue;
            if (Restore(replica, item.Slice)) restored++;
        }
        return restored;
    }

    /// <summary>Deletes trash that has expired, exceeds the donated space, or was half deleted in a crash.</summary>
    public async Task UpdateAsync(
        IEnumerable<DonatedFolderStatus> donations, Timings timings, CancellationToken stopping)
    {
        var now = store.Deadlines.Read();
        var shortage = donations.ToDictionary(s => s.Donation.Id, SpaceToFreeCalculator.GetExcessBytes);
        foreach (var (donation, _) in shortage.Where(s => s.Value > 0)) await EmptyDroppedAsync(donation, stopping);
        await EmptyLeftByOthersAsync(stopping);
        foreach (var model in store.Trash.List().GroupBy(t => t.Key))
        {
            if (!table.Models.TryGetValue(model.Key.Model, out var replica) || replica.LocalKey != model.Key) continue;
            if (clock.Now.MonotonicMs < replica.EraseNotBeforeMs) continue;
            if (replica.Donation is not { } donation || !shortage.TryGetValue(donation, out var wanted)) continue;
            List<int> due = [];
            foreach (var item in model)
            {
                if (!item.Emptying && now - item.TrashedMs < timings.TrashMs && wanted <= 0) continue;
                due.Add(item.Slice);
                wanted -= replica.Entry.GetSliceBytes(item.Slice);
            }
            shortage[donation] = wanted;
            // Let a fetch into the same folder finish first, unless the space is needed now.
            if (due.Count > 0 && (wanted > 0 || !replica.IsBusy))
                await EmptyAsync(replica, SliceSet.Create(due), stopping);
        }
    }

    /// <summary>
    /// Frees space in a donated folder: first the partial data of cancelled fetches, then the trash, oldest first.
    /// Returns whether <paramref name="bytes"/> is now available.
    /// </summary>
    public async Task<bool> FreeSpaceAsync(Guid donation, long bytes, CancellationToken stopping)
    {
        if (ledger.GetStatus(donation)?.AvailableBytes < bytes) await EmptyDroppedAsync(donation, stopping);
        foreach (var item in store.Trash.List())
        {
            if (ledger.GetStatus(donation) is not { State: DonatedFolderState.Present, IsSuspended: false } status)
                return false;
            if (status.AvailableBytes >= bytes) return true;
            if (table.Models.TryGetValue(item.Key.Model, out var replica) && replica.LocalKey == item.Key &&
                replica.Donation == donation)
                await EmptyAsync(replica, SliceSet.Create([item.Slice]), stopping);
        }
        return ledger.GetStatus(donation) is { State: DonatedFolderState.Present } last && last.AvailableBytes >= bytes;
    }

    /// <summary>Deletes the partial data of cancelled fetches.</summary>
    private async Task EmptyDroppedAsync(Guid donation, CancellationToken stopping)
    {
        foreach (var replica in table.Models.Values.Where(c => c.Donation == donation && c.DroppedBytes > 0))
            await EmptyAsync(replica, SliceSet.Create(replica.Dropped), stopping);
    }

    /// <summary>Frees file ranges that were kept only for another model, whose hard link is now gone.</summary>
    private async Task EmptyLeftByOthersAsync(CancellationToken stopping)
    {
        foreach (var replica in table.Models.Values.Where(
            c => c.LeftByOthers.Count > 0 && !c.IsBusy && !c.IsScanningForStrays))
        {
            var slices = SliceSet.Create(replica.LeftByOthers.Except(store.Scrubs.ListSuspect(replica.LocalKey)));
            replica.LeftByOthers.Clear();
            if (!slices.IsEmpty && !replica.VerifiesOnLoad) await EmptyAsync(replica, slices, stopping);
        }
    }

    /// <summary>Whether a model has no data, no running fetches and no pending deletions.</summary>
    public bool IsEmpty(LocalReplica replica) =>
        !replica.IsScanningForStrays && replica.NotMissing.IsEmpty && replica.Partial.IsEmpty
        && store.Trash.List().All(item => item.Key != replica.LocalKey);

    /// <summary>Deletes an empty model's folder and removes it from the store.</summary>
    public async Task RemoveFolderAsync(LocalReplica replica, CancellationToken stopping)
    {
        await torrents.UnloadAsync(replica, stopping);
        var subject = new ReplicaWarnings.ModelFilesSubject(replica.SaveFolder);
        try
        {
            await locals.OnDeletingAsync(replica.Donation!.Value, stopping);
            var gone = await Task.Run(
                () => SliceEraser.EraseAll(replica.Content, replica.DiskFiles, replica.SaveFolder), stopping);
            if (!gone) LogNotEmpty(replica.SaveFolder);
            locals.Forget(replica.LocalKey);
            warnings.Clear(subject);
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            warnings.Set(
                subject, $"{replica.Entry.Model}: cannot remove {replica.SaveFolder}: {e.Message}",
                FormatOwnerHint(replica));
        }
        holdings.PublishCapacity();
    }

    /// <summary>
    /// Permanently deletes slices or their partial data. The order matters: mark them in the database, notify the
    /// network, close the files in the BitTorrent engine, and only then modify the files.
    /// </summary>
    private async Task EmptyAsync(LocalReplica replica, SliceSet slices, CancellationToken stopping)
    {
        store.Trash.MarkEmptying(replica.LocalKey, slices.Slices);
        foreach (var slice in slices.Slices.Where(replica.Trash.Contains)) replica.SetState(slice, SliceState.Missing);
        holdings.PublishTrash(replica);
        await torrents.CloseAsync(replica, stopping);
        // Keep suspect slices, whose intact pieces a repair reuses, and slices that were fetched again after a failed
        // deletion.
        var unscanned = replica.IsScanningForStrays ? Enumerable.Range(0, replica.Entry.Slices).Except(slices.Slices)
            : [];
        var kept = SliceSet.Create([.. replica.NotMissing.Slices, .. replica.Partial.Slices, .. unscanned]);
        replica.Dropped.ExceptWith(slices.Slices);
        replica.Pieces.Forget(SliceSet.Create(slices.Slices.Where(slice => !kept.Contains(slice))));
        var others = DeduplicationCandidateFile.List(replica).Where(file => file.Slices.Any(slices.Contains))
            .SelectMany(identical.FindHardLinks).ToList();
        await EraseAsync(replica, slices, kept, stopping);
        IdenticalFileFinder.OnUnlinked(others);
        if (IsEmpty(replica)) await RemoveFolderAsync(replica, stopping);
        else await torrents.ReopenAsync(replica, replica.GetPresentPieces(), stopping);
        if (replica.Donation is { } donation) await ledger.RecountAsync(donation, stopping);
    }

    private async Task EraseAsync(LocalReplica replica, SliceSet slices, SliceSet kept, CancellationToken stopping)
    {
        try
        {
            // An older backup of the store must not claim these slices again.
            if (replica.Donation is { } emptied) ledger.IncrementGeneration(emptied);
            var left = await Task.Run(
                () => SliceEraser.Erase(replica.Content, replica.DiskFiles, replica.SaveFolder, slices, kept),
                stopping);
            store.Trash.RemoveEmptied(replica.LocalKey, slices.Slices);
            LogEmptied(replica.Entry.Model, slices.Count, left);
        }
        catch (Exception e) when (e is IOException and not NodeStoreException or UnauthorizedAccessException)
        {
            // They stay marked, so the deletion is retried.
            replica.EraseNotBeforeMs = clock.Now.MonotonicMs + EraseRetryMs;
            warnings.Set(new ReplicaWarnings.ModelFilesSubject(replica.SaveFolder),
                $"{replica.Entry.Model}: cannot empty its trash: {e.Message}", FormatOwnerHint(replica));
        }
    }

    private static string FormatOwnerHint(LocalReplica replica) =>
        $"Check who owns the files: `ls -lR {ShellText.Quote(replica.SaveFolder)}`";

    [LoggerMessage(2067, LogLevel.Information,
        "{Model}: released slice {Slice} ({Reason}): {Copies} audited replicas exist elsewhere")]
    private partial void LogReleased(string model, int slice, SliceDeletionReason reason, int copies);

    [LoggerMessage(2068, LogLevel.Warning,
        "{Model}: released slice {Slice} at the owner's deadline: {Copies} replicas are known elsewhere, none audited")]
    private partial void LogUnproven(string model, int slice, int copies);

    [LoggerMessage(2062, LogLevel.Information, "{Model}: restored slice {Slice} from the trash")]
    private partial void LogRestored(string model, int slice);

    [LoggerMessage(2063, LogLevel.Information,
        "{Model}: deleted {Slices} slices from the trash; {Left} bytes in shared files could not be freed")]
    private partial void LogEmptied(string model, int slices, long left);

    [LoggerMessage(2064, LogLevel.Warning, "{Folder} has files that do not belong to this program; they are kept")]
    private partial void LogNotEmpty(string folder);
}
