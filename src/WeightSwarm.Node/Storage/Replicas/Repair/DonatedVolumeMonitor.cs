using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Handles donated folders whose volumes disappear and return. While a folder is unavailable, nothing is served from it
/// but its records are kept. The network is notified and counts its replicas like those of an offline node, never as
/// lost.
/// </summary>
internal sealed partial class DonatedVolumeMonitor(
    NodeStore store, DonationLedger ledger, SwarmInbox inbox, ModelCatalogueStatusLookup listings, ReplicaTable table,
    StoredSliceTracker holdings, ModelTorrentManager torrents, LocalModelSeeder locals, SliceFetcher fetcher,
    UnrecordedSliceScanner strays, ILogger<DonatedVolumeMonitor> log)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);
    private static readonly DonatedFolderFault _remountedFault =
        new(DonatedFolderFaultCause.Away, "it was remounted", "");

    private readonly HashSet<Guid> _away = [];

    /// <summary>The volume on which each donated folder was last seen.</summary>
    private readonly Dictionary<Guid, ulong> _volumes = [];

    /// <summary>Donated folders whose generation was incremented since startup or their last outage.</summary>
    private readonly HashSet<Guid> _current = [];

    /// <summary>Donated folders whose marker file was found to be newer than the database.</summary>
    private readonly HashSet<Guid> _ahead = [];

    /// <summary>Detects volumes that have disappeared or returned.</summary>
    public async Task UpdateAsync(CancellationToken stopping)
    {
        foreach (var status in ledger.GetStatus())
        {
            var id = status.Donation.Id;
            if (status.State == DonatedFolderState.Away)
            {
                if (_away.Add(id)) await OnVolumeAwayAsync(status, stopping);
                continue;
            }
            var isRemounted = _volumes.TryGetValue(id, out var before) && before != status.Volume;
            _volumes[id] = status.Volume;
            // Remounted between two checks: open files still refer to the old mount.
            if (isRemounted && !_away.Contains(id))
                await OnVolumeAwayAsync(status with { Fault = _remountedFault }, stopping);
            if (_away.Remove(id) || isRemounted) await OnVolumeBackAsync(status.Donation, stopping);
        }
    }

    /// <summary>Whether a replica's volume is unavailable, which explains an error without any data loss.</summary>
    public async Task<bool> IsAwayAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (replica.Donation is not { } id || ledger.GetStatus(id) is not { State: DonatedFolderState.Away })
            return false;
        await UpdateAsync(stopping);
        return true;
    }

    /// <summary>Resumes serving a model in a donated folder, now or when its volume returns.</summary>
    /// <exception cref="TorrentEngineException">The engine rejected the model.</exception>
    public async Task ResumeAsync(ModelContent content, LocalModelFolder local, CancellationToken stopping)
    {
        if (table.Models.ContainsKey(local.Key.Model) || store.Models.Marks.Has(local.Key, ModelFolderFlag.Delete))
            return;
        var donation = local.Donation!.Value;
        if (ledger.GetStatus(donation) is not { State: not DonatedFolderState.Away })
        {
            _away.Add(donation);
            await PublishAwayAsync(local, stopping);
            return;
        }
        SyncGeneration(donation);
        var current = store.Models.Find(local.Key) ?? local;
        await locals.ServeAsync(content, current, isComplete: true, stopping);
        holdings.PublishLost(local.Key.Model, local.Verified.Slices.Except(current.Verified.Slices));
        inbox.Post(new CoreInput.SlicesAway(local.Key.Model, SliceSet.Empty));
        // After a store rescue, scan on every start: the previous run may have stopped before finishing.
        if (_ahead.Contains(donation) || store.Rescue is not null)
            strays.StartScan(table.Models[local.Key.Model], stopping);
    }

    public Task OnStraysScannedAsync(ReplicaWorkQueue.StrayPiecesScanned found, CancellationToken stopping) =>
        strays.OnScannedAsync(found, stopping);

    private async Task OnVolumeAwayAsync(DonatedFolderStatus status, CancellationToken stopping)
    {
        var donation = status.Donation;
        _current.Remove(donation.Id);
        LogAway(donation.Path, status.Reason);
        var timeout = _timeout;
        foreach (var replica in table.Models.Values.Where(c => c.Donation == donation.Id).ToList())
        {
            await fetcher.CancelAllAsync(replica, stopping);
            // If the volume hangs for one model, it hangs for all.
            if (!await torrents.UnloadAsync(replica, timeout, stopping)) timeout = TimeSpan.Zero;
        }
        foreach (var local in locals.ListInDonation(donation.Id)) await PublishAwayAsync(local, stopping);
    }

    private async Task PublishAwayAsync(LocalModelFolder local, CancellationToken stopping)
    {
        if (store.Entries.Get(local.Key.Model) is { } entry
            && (await listings.FindAsync(local.Key.Model, stopping)).Shares(entry)) holdings.PublishAway(local);
    }

    private async Task OnVolumeBackAsync(Donation donation, CancellationToken stopping)
    {
        LogBack(donation.Path);
        foreach (var local in locals.ListInDonation(donation.Id))
        {
            if (store.Entries.Get(local.Key.Model) is not { } entry
                || ModelMetadataProvider.Read(store.Content, entry).Content is not { } content) continue;
            try
            {
                await ResumeAsync(content, local, stopping);
            }
            catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
            {
                LogNotResumed(entry.Model, e.Message);
            }
        }
    }

    /// <summary>
    /// Detects a database restored from backup, by checking whether it is older than the donated folder. Its records
    /// may then be wrong: a verified slice may since have been deleted or corrupted, and a trashed one may now be the
    /// last copy. All these slices are re-verified before being advertised, and none is deleted.
    /// </summary>
    public void SyncGeneration(Guid donation)
    {
        if (!_current.Add(donation) || !ledger.IncrementGeneration(donation)) return;
        _ahead.Add(donation);
        foreach (var local in locals.ListInDonation(donation))
        {
            // Loaded before the first check of this donation, so fetched in this run.
            if (table.Models.GetValueOrDefault(local.Key.Model)?.LocalKey == local.Key) continue;
            LogStaleStore(local.Key.Folder);
            var trashed = store.Trash.List().Where(item => item.Key == local.Key).Select(item => item.Slice).ToList();
            foreach (var slice in local.Verified.Slices.Concat(trashed))
            {
                store.Scrubs.MarkSuspect(local.Key, slice);
                store.Models.WithdrawSlice(local.Key, slice);
            }
            // The store removes only trash entries that are being emptied. The slices are suspect by now, so their data
            // is never deleted.
            store.Trash.MarkEmptying(local.Key, trashed);
            store.Trash.RemoveEmptied(local.Key, trashed);
        }
    }

    [LoggerMessage(2090, LogLevel.Warning, "the donation {Folder} is away: {Reason}")]
    private partial void LogAway(string folder, string reason);

    [LoggerMessage(2091, LogLevel.Information, "the donation {Folder} is back")]
    private partial void LogBack(string folder);

    [LoggerMessage(2092, LogLevel.Error, "{Model} is not being served although its volume is back: {Problem}")]
    private partial void LogNotResumed(string model, string problem);

    [LoggerMessage(2093, LogLevel.Warning,
        "the database is older than {Folder}, perhaps restored from a backup; re-verifying the folder")]
    private partial void LogStaleStore(string folder);
}
