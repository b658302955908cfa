using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Records in the database which slices are stored. A slice is recorded before it is advertised, and stops being
/// advertised before its record is removed. A crash therefore never leaves a missing slice advertised.
/// </summary>
internal sealed partial class StoredSliceTracker(
    NodeStore store, DonationLedger ledger, ReplicaWarnings warnings, ReplicaReporter reporter,
    ILogger<StoredSliceTracker> log)
{
    /// <summary>Saves a model's catalogue entry. Call before creating its folder or serving it.</summary>
    public void SaveEntry(CatalogueEntry entry)
    {
        if (store.Entries.Get(entry.ModelId) is { } stored && !LocalCatalogueEntryStore.HaveSameSlices(stored, entry))
            reporter.Drop(entry.ModelId);
        store.Entries.Replace(entry);
    }

    /// <summary>Records a flushed slice in the database, after which it may be advertised.</summary>
    public void Hold(LocalReplica replica, int slice)
    {
        var (held, folder) = (replica.Slices[slice], replica.GetFolder(slice));
        store.Models.MarkSliceVerified(folder.Key, slice);
        foreach (var each in replica.Folders)
        {
            ClearSuspect(each.Key, slice);
            if (each.Partial.Contains(slice))
                store.Models.Flags.SetPartial(each.Key, each.Partial = each.Partial.Without(slice));
        }
        if (held.IsRepairing) LogRepaired(replica.Entry.Model, slice);
        // Data that was only found on disk, or verified again, is no event.
        if (held is { WasFetched: true, WasDamaged: true })
            store.History.AddLocal(replica.Entry, [slice], "repaired", "of damaged parts on this node");
        else if (held is { WasFetched: true, WasSuspect: false })
            store.History.AddLocal(replica.Entry, [slice], "copied", "to this node");
        replica.SetState(slice, SliceState.Held);
        warnings.Clear(ReplicaWarnings.GetFileErrorKind(replica.InPlace), folder.SaveFolder);
        if (folder.Donation is { } donation)
        {
            ledger.Rollbacks.MarkChanged(donation);
            ledger.OnWriteSucceeded(donation);
            warnings.Clear(DiagnosticKinds.DiskFull, folder.Disk.Folder);
        }
        if (held.Reservation is not { } reservation) return;
        // Data left by an earlier fetch of this slice is already counted, and so is data that was on disk during a
        // measurement. Counting it twice must not make the folder seem too full.
        bool IsOverQuota() => ledger.GetStatus(reservation.Donation) is { } status
            && status.UsedBytes + status.ReservedBytes > status.Donation.QuotaBytes;
        if (held.IsPartlyCounted || IsOverQuota()) replica.EndReservation(held);
        else reservation.Complete();
        (held.Reservation, held.IsPartlyCounted) = (null, false);
    }

    /// <summary>Records that slices are now held in a folder where their copies are flushed and verified.</summary>
    public void Move(LocalReplica replica, ReplicaFolder source, ReplicaFolder target, SliceSet slices)
    {
        store.Models.MoveSlices(source.Key, target.Key, slices);
        ledger.Rollbacks.MarkChanged(target.Donation!.Value);
        ledger.OnWriteSucceeded(target.Donation.Value);
        warnings.Clear(DiagnosticKinds.FilesRefused, target.SaveFolder);
        foreach (var slice in slices.Slices) replica.SetFolder(slice, target);
        source.Duplicates = source.Duplicates.Union(slices);
        source.Scan.Changes++;
        replica.IsDeduplicated = false;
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
    }

    /// <summary>Clears the "possibly corrupt" mark and the warning of a slice that is intact again.</summary>
    public void ClearSuspect(LocalModelKey key, int slice)
    {
        store.Scrubs.ClearSuspect(key, slice);
        warnings.Clear(DiagnosticKinds.CopyDamaged, ReplicaWarnings.FormatSlice(key.Folder, slice));
    }

    private void Withdraw(LocalReplica replica, int slice, string reason, SliceState to)
    {
        if (replica[slice] != SliceState.Held) return;
        reporter.Withdraw(replica.Entry.ModelId, SliceSet.Create([slice]));
        store.Models.WithdrawSlice(replica.GetFolder(slice).Key, slice);
        replica.SetState(slice, to);
        LogWithdrawn(replica.Entry.Model, slice, reason);
    }

    [LoggerMessage(2010, LogLevel.Warning, "{Model}: slice {Slice} is withdrawn: {Reason}")]
    private partial void LogWithdrawn(string model, int slice, string reason);

    [LoggerMessage(2071, LogLevel.Information, "{Model}: slice {Slice} has been repaired")]
    private partial void LogRepaired(string model, int slice);
}
