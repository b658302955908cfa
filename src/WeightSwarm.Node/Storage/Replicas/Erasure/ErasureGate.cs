using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Erasure;

/// <summary>
/// The only type that erases weights. Each method establishes the facts itself, asks <see cref="ErasureRule"/>, and
/// records the reason in the history. BannedSymbols.txt keeps other storage and import code from deleting files.
/// Methods run on the replica loop unless they say otherwise, and throw <see cref="IOException"/> or
/// <see cref="UnauthorizedAccessException"/> if the disk fails. Nothing is erased while the database cannot be
/// written, because after a crash the node would advertise the erased data.
/// </summary>
internal sealed partial class ErasureGate(
    NodeStore store, DonationLedger ledger, ReplicaWorkQueue queue, ErasureEvidence evidence, OwnerDeadlines deadlines,
    DeletionOrders orders, ReplicaTable table, ILogger<ErasureGate> log)
{
    /// <summary>
    /// Erases those of a folder's slices for which the reason holds, and spares all other data. If there are any,
    /// <paramref name="close"/> is first called with them, to withdraw them and close their files. It returns whether
    /// other models share those files.
    /// </summary>
    /// <returns>Whether anything was erased.</returns>
    public async Task<bool> EraseSlicesAsync(
        LocalReplica replica, ReplicaFolder folder, SliceSet wanted, ErasureReason reason,
        Func<SliceSet, Task<bool>> close, CancellationToken stopping)
    {
        var facts = await evidence.CollectAsync(replica, folder, wanted, reason, stopping);
        var slices = SliceSet.Create(facts.Keys.Where(slice => Permits(reason, facts[slice])));
        if (slices.IsEmpty) return false;

        // Marked first, so that a crash cannot leave erased data advertised.
        store.Trash.MarkEmptying(folder.Key, slices.Slices);
        var trashed = store.Trash.ListSlices(folder.Key).Where(slices.Contains).ToList();
        if (trashed.Count > 0) LogErasingTrash(trashed.Count, replica.Entry.Model, reason);
        await ChargeAsync(folder.Donation!.Value, async () =>
        {
            var isLinked = await close(slices);
            await DeallocateAsync(replica, folder, slices, isLinked);
            return isLinked ? 0 : trashed.Sum(replica.Entry.GetSliceBytes);
        }, stopping);
        store.Trash.RemoveEmptied(folder.Key, slices.Slices);
        Record(replica.Entry, slices.Slices.Sum(replica.Entry.GetSliceBytes), reason);
        return true;
    }

    /// <summary>
    /// Removes a closed model folder, after <paramref name="detach"/> has ended all other use of it. Returns false
    /// instead if it has more than unfinished fetches.
    /// </summary>
    public async Task<bool> RemoveEmptyFolderAsync(
        LocalReplica replica, ReplicaFolder folder, Func<Task> detach, CancellationToken stopping)
    {
        var facts = new ErasureFacts { IsLeftover = await evidence.HasOnlyLeftoversAsync(replica, folder) };
        if (!Permits(ErasureReason.Unverified, facts)) return false;
        await ChargeAsync(folder.Donation!.Value, async () =>
        {
            await detach();
            await RunAsync(folder.Disk, () =>
            {
                if (!SliceEraser.EraseAll(replica.Content, folder.Files, folder.SaveFolder))
                    LogNotEmpty(folder.SaveFolder);
            });
            return 0;
        }, stopping);
        return true;
    }

    /// <summary>
    /// Erases a model folder that is flagged for deletion. Returns false instead if the order is not in force.
    /// <paramref name="openLayout"/> may block on the disk.
    /// </summary>
    public async Task<bool> EraseModelAsync(
        LocalModelKey key, Donation donation, bool isPostponed, Func<ModelContent, ModelDiskLayout> openLayout,
        CancellationToken stopping)
    {
        var state = await orders.CheckAsync(key, isPostponed, stopping);
        var facts = new ErasureFacts { IsOrdered = state == DeletionOrderState.InForce };
        if (!Permits(ErasureReason.OwnersOrder, facts)) return false;
        var entry = store.Entries.Get(key.Model);
        var content = entry is null ? null : ModelContentProvider.Read(store.Content, entry).Content;
        await ChargeAsync(donation.Id, async () =>
        {
            await RunAsync(donation.Disk, Erase);
            return 0;
        }, stopping);
        return true;

        void Erase()
        {
            var quarantine = DonationStructure.GetQuarantineFolder(donation.Path);
            if (DiskFiles.FolderExists(quarantine))
                foreach (var piece in DiskFiles.ListFiles(quarantine, $"*-{key.Model.ToString()[..16]}-*"))
                    DiskFiles.DeleteFile(piece);
            if (!DiskFiles.FolderExists(key.Folder)) return;
            var bytes = CountBytes(key.Folder);
            if (content is null) DiskFiles.DeleteTree(key.Folder);
            else SliceEraser.EraseAll(content, openLayout(content), key.Folder);
            DiskFiles.FlushFolder(DonationStructure.GetModelsFolder(donation.Path));
            if (entry is not null) Record(entry, Math.Min(bytes, entry.Bytes), ErasureReason.OwnersOrder);
        }
    }

    /// <summary>
    /// Replaces a closed file with a hard link to one that was just compared with it. Returns false instead if either
    /// has changed. Blocks, so it runs on another thread while the replica loop waits.
    /// </summary>
    public bool ReplaceWithLink(DuplicateFilePair pair)
    {
        var facts = new ErasureFacts { HasLocalDuplicate = ErasureEvidence.IsUnchanged(pair) };
        if (!Permits(ErasureReason.LocalDuplicate, facts)) return false;
        var (spare, link) = (pair.Redundant, DonationStructure.GetScratchPath(pair.Redundant.Folder.SaveFolder));
        spare.Folder.Disk.Run(() =>
        {
            DiskFiles.DeleteFile(link);
            if (!DiskFiles.TryHardLink(pair.Kept.Path, link, pair.Kept.Layout.Bytes))
                throw new IOException("their volume does not support hard links");
            DiskFiles.Replace(link, spare.Path);
            DiskFiles.FlushFolder(Path.GetDirectoryName(spare.Path)!);
        }, Disk.SlowSeconds);
        Record(spare.Replica.Entry, spare.Layout.Bytes, ErasureReason.LocalDuplicate);
        return true;
    }

    /// <summary>Erases an unloaded model's folder and its rows, to make way for a download just hashed.</summary>
    public async Task ClearForDownloadAsync(ModelContent content, Donation donation, string download)
    {
        var entry = content.Entry;
        var key = new LocalModelKey(entry.ModelId, DonationStructure.GetModelFolder(donation.Path, entry.ModelId));
        // An earlier run may have moved the download there, and stopped before it reported success.
        var isInPlace = Paths.IsWithin(download, key.Folder);
        var isComplete = isInPlace || await donation.Disk.RunAsync(
            () => ErasureEvidence.HasAllFiles(download, content.Metainfo), Disk.SlowSeconds);
        RequireSavedDatabase();
        if (!Permits(ErasureReason.LocalDuplicate, new ErasureFacts { HasLocalDuplicate = isComplete }))
            throw new IOException($"files of {entry.Model} have disappeared from '{download}': add the model again");
        store.Models.Remove(key);
        await RunAsync(donation.Disk, () =>
        {
            if (isInPlace || !DiskFiles.FolderExists(key.Folder)) return;
            var bytes = CountBytes(key.Folder);
            DiskFiles.DeleteTree(key.Folder);
            Record(entry, Math.Min(bytes, entry.Bytes), ErasureReason.LocalDuplicate);
        });
    }

    /// <summary>
    /// Erases a finished download if the stored replica is complete and reads back intact; otherwise returns false.
    /// That can take hours, so it must not be called on the replica loop.
    /// </summary>
    public Task<bool> DropDownloadAsync(
        LocalReplica stored, Donation donation, string download, CancellationToken cancellation) => DropDuplicateAsync(
        stored, SliceSet.All(stored.Entry.Slices),
        [.. stored.Content.Metainfo.Files.Select(file => Path.Combine(download, file.Path))], async () =>
        {
            await RunAsync(donation.Disk, () => ScratchFiles.DeleteFolder(download));
            Record(stored.Entry, stored.Entry.Bytes, ErasureReason.LocalDuplicate);
        }, cancellation);

    /// <summary>
    /// Erases a complete file of a download that will not be added, if a stored model has a file with that SHA-256
    /// (hex) and it reads back intact; otherwise returns false. Not for the replica loop.
    /// </summary>
    public async Task<bool> DropDownloadedFileAsync(string path, string sha256, CancellationToken cancellation)
    {
        if (!Hash256.TryParseHex(sha256, out var hash)) return false;
        foreach (var stored in table.Models.Values)
            foreach (var (index, _) in stored.Content.Manifest.Files.Index().Where(file => file.Item.Sha256 == hash))
            {
                var file = stored.Content.Metainfo.Files[index];
                var slices = SliceSet.Create(stored.Entry.GetSlices(file.FirstPiece, file.Pieces));
                var isDropped = await DropDuplicateAsync(stored, slices, [path], async () =>
                {
                    await RunAsync(Disk.Of(path), () => ScratchFiles.Delete(path));
                    Record(stored.Entry, file.Bytes, ErasureReason.LocalDuplicate);
                }, cancellation);
                if (isDropped) return true;
            }
        return false;
    }

    private async Task<bool> DropDuplicateAsync(
        LocalReplica stored, SliceSet slices, List<string> files, Func<Task> erase, CancellationToken cancellation)
    {
        bool IsHeld() => stored.IsLoaded && slices.Except(stored.Held).IsEmpty;
        if (!IsHeld() || !await evidence.IsIntactAsync(stored, slices, cancellation)) return false;
        return await queue.InvokeAsync(async stopping =>
        {
            var isDuplicate = IsHeld() && await Task.Run(() => ErasureEvidence.AreSeparate(files, stored), stopping);
            var facts = new ErasureFacts { HasLocalDuplicate = isDuplicate };
            if (!Permits(ErasureReason.LocalDuplicate, facts)) return false;
            await erase();
            return true;
        });
    }

    private async Task DeallocateAsync(LocalReplica replica, ReplicaFolder folder, SliceSet slices, bool isLinked)
    {
        var donation = folder.Donation!.Value;
        ledger.Rollbacks.IncrementBeforeDeletion(donation);
        // Data that the database does not list may be an intact replica.
        var unknown = await new FolderScan(replica, folder, store).FindUnknownAsync();
        var stored = replica.GetSlicesIn(folder, replica.NotMissing).Union(folder.Partial);
        var trashed = SliceSet.Create(store.Trash.ListSlices(folder.Key));
        var spared = unknown.Union(replica.Moving).Union(trashed).Except(slices).Union(stored);
        if (folder.IsAlias) spared = spared.Union(replica.NotMissing);

        var (before, model) = (ledger.GetStatus(donation), replica.GetSnapshot(folder));
        var (expected, left) = (0L, 0L);
        await RunAsync(folder.Disk, () =>
        {
            // Bytes that another model shares are not expected to become free.
            if (before is { IsLowOnSpace: true } && !isLinked)
                expected = slices.Except(spared).Slices.Sum(slice => ModelFolderInspector.CountDataBytes(model, slice));
            left = SliceEraser.Erase(replica.Content, folder.Files, folder.SaveFolder, slices, spared);
        });
        if (expected > 0) ledger.Unfreed.OnDeleted(before!, expected);
        // Measured at once, before the owner's programs can take the space.
        if (expected > 0 && ledger.GetStatus(donation) is { } after) ledger.Unfreed.Update(after);
        if (left > 0) folder.Unfreed.UnionWith(slices.Except(stored).Slices);
        folder.Duplicates = folder.Duplicates.Except(slices);
        LogErased(replica.Entry.Model, slices.Count, folder.SaveFolder, left);
    }

    /// <summary>
    /// Runs an erasure, and counts the fall in usage towards the deadline of a smaller quota, if any.
    /// <paramref name="erase"/> returns the bytes that count in any case, so that no measurement can prolong an order.
    /// </summary>
    private async Task ChargeAsync(Guid donation, Func<Task<long>> erase, CancellationToken stopping)
    {
        var isShrinking = store.Donations.GetOrderedBytes(donation) > 0;
        var before = isShrinking ? await ledger.RecountAsync(donation, stopping) : null;
        var bytes = await erase();
        if (!isShrinking) return;
        var after = await ledger.RecountAsync(donation, CancellationToken.None);
        deadlines.OnFreed(donation, Math.Max(bytes, before - after ?? 0));
    }

    private bool Permits(ErasureReason reason, ErasureFacts facts) =>
        ErasureRule.Permits(reason, facts) && store.Writability.Check() is null;

    private Task RunAsync(Disk disk, Action erase)
    {
        // The write that prepared this erasure may have been the first to fail.
        RequireSavedDatabase();
        return disk.RunAsync(erase, Disk.SlowSeconds);
    }

    private void RequireSavedDatabase()
    {
        if (store.Writability.Check() is { } fault) throw new IOException(fault.Cause, Errno.NoSpace);
    }

    private static long CountBytes(string folder)
    {
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        return DiskFiles.ListFiles(folder, "*", options).Sum(file => DiskFiles.ReadMetadata(file)?.AllocatedBytes ?? 0);
    }

    private void Record(CatalogueEntry entry, long bytes, ErasureReason reason)
    {
        var text = reason switch
        {
            ErasureReason.CopiesElsewhere => "copies elsewhere were proved",
            ErasureReason.LocalDuplicate => "a verified duplicate stays here",
            ErasureReason.OwnersOrder => "the owner ordered it",
            _ => null,
        };
        if (text is not null) store.History.AddLocal(entry, bytes, "erased", $"from this node: {text}");
    }

    [LoggerMessage(2531, LogLevel.Information, "Erasing {Slices} slices of {Model} from the trash ({Reason})")]
    private partial void LogErasingTrash(int slices, string model, ErasureReason reason);

    [LoggerMessage(2063, LogLevel.Information,
        "{Model}: deleted {Slices} slices from {Folder}; {Left} bytes in files still in use could not be freed")]
    private partial void LogErased(string model, int slices, string folder, long left);

    [LoggerMessage(2064, LogLevel.Warning, "{Folder} has files that do not belong to this program; they are kept")]
    private partial void LogNotEmpty(string folder);
}
