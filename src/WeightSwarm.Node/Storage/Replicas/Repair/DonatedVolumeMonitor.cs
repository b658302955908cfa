using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Detects changes to donated disks and reloads the models stored on them. That covers disks that disappear, return,
/// move, are remounted, become read-only, are no longer donated or are rolled back, and files that become readable
/// again.
/// </summary>
internal sealed partial class DonatedVolumeMonitor(
    NodeStore store, DonationLedger ledger, ReplicaTable table, ReplicaWarnings warnings, DonatedReplicaLoader loader,
    ReplicaReporter reporter, OwnerDeadlines deadlines, ILogger<DonatedVolumeMonitor> log)
{
    private readonly HashSet<Guid> _away = [];

    /// <summary>
    /// Checks the donated disks for changes once, and reloads the affected models. The check reads only each donated
    /// folder's marker file, not model data. Returns the folders' status.
    /// </summary>
    public async Task<ICollection<DonationStatus>> UpdateAsync(CancellationToken stopping)
    {
        var donations = ledger.GetStatus().ToDictionary(status => status.Donation.Id);
        foreach (var status in donations.Values)
        {
            TrackAvailability(status);
            if (status.State != DonationState.Away && ledger.Rollbacks.Compare(status) is var age
                && age != FolderVersionComparison.InStep) await ReverifyAsync(status, age, stopping);
        }
        var changed = table
            .FindFolders((_, folder) => folder.Donation is { } id && !folder.Matches(donations.GetValueOrDefault(id)))
            .Select(each => each.Folder.Key.Model)
            .Concat(table.Unavailable.Values.SelectMany(folders => folders)
                .Where(folder => HasChanged(folder, donations.GetValueOrDefault(folder.Donation)))
                .Select(folder => folder.Key.Model)).ToList();
        var pools = changed.SelectMany(model => table.Unavailable.GetValueOrDefault(model, []))
            .Where(folder => folder.Missing is not null).Select(folder => folder.Donation).ToHashSet();
        if (changed.Count > 0) await loader.ReloadAsync(changed, whileUnloaded: () => { }, stopping);
        // The files of a disk that has returned count towards the quota again.
        foreach (var pool in pools) await ledger.RecountAllAsync(pool, stopping);
        foreach (var status in donations.Values) ledger.Rollbacks.Update(status);
        return donations.Values;
    }

    private static bool HasChanged(UnavailableFolder folder, DonationStatus? status)
    {
        var key = folder.Key;
        if (status is null || key.Folder != DonationStructure.GetModelFolder(status.Donation.Path, key.Model))
            return true;
        if (status.State == DonationState.Away) return folder.UnreadablePath is not null || folder.Missing is not null;
        if (folder.Missing is { } missing) return status.Donation.Disk.RunOr(false, missing.HasReturned);
        if (folder.UnreadablePath is null && status.IsWritable) return true;
        return status.Donation.Disk.RunOr(
            false, () => folder.UnreadablePath is { } path
                ? !DiskFiles.IsReadDenied(path) : DiskFiles.FolderExists(key.Folder));
    }

    private void TrackAvailability(DonationStatus status)
    {
        var donation = status.Donation;
        if (status.State == DonationState.Away)
        {
            if (_away.Add(donation.Id)) LogAway(donation.Path, status.Reason);
        }
        else if (_away.Remove(donation.Id)) LogBack(donation.Path);
        else return;
        deadlines.OnUnavailable(donation);
    }

    /// <summary>
    /// Re-verifies a donated folder after it or the database was rolled back. A slice recorded as verified may now be
    /// missing or corrupt, so it is not advertised until verified again. Nothing is deleted, because even a slice in
    /// the trash may be the last copy.
    /// </summary>
    private async Task ReverifyAsync(
        DonationStatus status, FolderVersionComparison age, CancellationToken stopping)
    {
        var (donation, recorded) = (status.Donation, store.ListFolders(status.Donation.Id));
        var reason = age == FolderVersionComparison.NewerThanDatabase
            ? $"the database is older than the data in {donation.Path}, perhaps restored from a backup"
            : $"the data in {donation.Path} is older than the database, perhaps rolled back to a snapshot";

        // The network still counts what the last run advertised, and loading every model can take minutes.
        foreach (var local in recorded.Where(local => !table.Models.ContainsKey(local.Key.Model)))
            reporter.Withdraw(local.Key.Model, local.Verified);
        await loader.ReloadAsync(
            recorded.Select(local => local.Key.Model),
            whileUnloaded: () =>
            {
                store.Scrubs.MarkAllSuspect(donation.Id);
                ledger.Rollbacks.Accept(status);
            },
            stopping);
        if (recorded.Count == 0) return;
        LogOutOfStep(reason);
        warnings.Set(new Diagnostic(
            DiagnosticKinds.Reverifying, donation.Path,
            $"Some copies on this node do not count in the network until they have been verified again: {reason}",
            RemedyAction.Verify.Suggest(
                command => $"These copies are being verified in the background; to finish sooner, run {command}",
                "They are also being verified in the background")),
            isResolved: () => table.ListFolders(donation.Id)
                .TrueForAll(each => each.Replica.GetSlicesIn(each.Folder, each.Replica.Suspect).IsEmpty));
    }

    [LoggerMessage(2090, LogLevel.Warning, "The donated folder {Folder} has become unavailable: {Reason}")]
    private partial void LogAway(string folder, string reason);

    [LoggerMessage(2091, LogLevel.Information, "The donated folder {Folder} is available again")]
    private partial void LogBack(string folder);

    [LoggerMessage(2093, LogLevel.Warning, "{Reason}; re-verifying the folder")]
    private partial void LogOutOfStep(string reason);
}
