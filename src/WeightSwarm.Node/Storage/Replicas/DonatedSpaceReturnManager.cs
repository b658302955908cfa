using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Gives donated space back to its owner: tells the planner how much to free, and unregisters a donated folder once it
/// is empty. <para> The folder may hold models that were removed from the catalogue. No peer will copy them, so waiting
/// would never end, but removal from the catalogue does not authorise deletion. Their files are left to the owner. So
/// are spare copies of a model that this node serves from another folder, because the network does not know about them.
/// If a model is withdrawn after the owner asked for the space back, the node waits for the owner to decide. </para>
/// </summary>
internal sealed partial class DonatedSpaceReturnManager(
    NodeStore store, DonationLedger ledger, SwarmInbox inbox, Clock clock, ReplicaTable table,
    ReplicaWarnings warnings, StoredSliceTracker holdings, ModelTorrentManager torrents, LocalModelSeeder locals,
    SliceTrashBin trash, StopSharingModelOperation unsharing, UncataloguedModelEvictor unlisted,
    ILogger<DonatedSpaceReturnManager> log)
{
    private const int MaxListed = 5;

    // For each returning donation, the monotonic time (ms) since which it has held only unlisted models.
    private readonly Dictionary<Guid, long> _onlyUnlistedSinceMs = [];
    private readonly LowSpacePolicy _lowSpace = new(store.Shortages, clock);
    private ImmutableArray<FreeUpSpaceRequest> _lastDemands = [];

    /// <summary>Tells the swarm core how much space must be freed in each donated folder.</summary>
    public void PublishDemands(ImmutableArray<DonatedFolderStatus> donations, Timings timings, bool isClockSuspect)
    {
        // Without a network there are no peers to drain to.
        var drain = store.Drain.Get() is { } order && store.Membership.Get() is not null ? order : null;
        ImmutableArray<FreeUpSpaceRequest> demands = [.. donations
            .SelectMany(status => new[]
            {
                unsharing.GetDemand(status),
                _lowSpace.Apply(status.Donation.Id, GetDemand(status, drain), timings),
            })
            .OfType<FreeUpSpaceRequest>()];
        unlisted.Update(demands, isClockSuspect ? null : clock.Now.UnixMs);
        demands = [.. demands.Select(unlisted.KeepCatalogued).Where(demand => !demand.From.IsEmpty)];
        if (!demands.IsEmpty || !_lastDemands.IsEmpty) inbox.Post(new CoreInput.ReleaseDemanded(demands));
        _lastDemands = demands;
    }

    private FreeUpSpaceRequest? GetDemand(DonatedFolderStatus status, NodeDrainRequest? drain) =>
        SpaceToFreeCalculator.Compute(
            status, table.GetReclaimableBytes(status.Donation.Id), drain, table.GetHeldSlices) is { } demand
            ? demand with { DeadlineUnixMs = store.Deadlines.ToUnixMs(demand.DeadlineUnixMs) } : null;

    /// <summary>
    /// Sets <see cref="ModelFolderFlag.Handover"/> on catalogued models in donated folders that the owner wants back.
    /// Call it before updating which models are in the catalogue.
    /// </summary>
    public void MarkHandovers()
    {
        var returning = store.Donations.List().Where(d => d.Returning).Select(d => (Guid?)d.Id).ToHashSet();
        var marks = store.Models.Marks;
        var marked = marks.List(ModelFolderFlag.Handover).ToHashSet();
        foreach (var (_, replica) in table.Models)
        {
            var (key, isReturning) = (replica.LocalKey, returning.Contains(replica.Donation));
            if (!isReturning && marked.Contains(key)) marks.Clear(key, ModelFolderFlag.Handover);
            if (isReturning && replica.Listing == ModelCatalogueState.Catalogued && !marked.Contains(key))
                marks.Set(key, ModelFolderFlag.Handover);
        }
    }

    /// <summary>Unregisters the donated folders that their owner asked to have back and are now empty.</summary>
    public async Task FinishReturnAsync(
        ImmutableArray<DonatedFolderStatus> donations, Timings timings, CancellationToken stopping)
    {
        foreach (var status in donations.Where(s => !s.Donation.Returning))
            warnings.Clear(new ReplicaWarnings.LeftoverFilesSubject(status.Donation.Path));
        foreach (var status in donations.Where(s => s.State == DonatedFolderState.Returning))
            await FinishReturnAsync(status.Donation, timings, stopping);
    }

    /// <summary>
    /// Immediately deletes incomplete data in a donated folder that the owner wants back, and unregisters the folder
    /// once it is empty.
    /// </summary>
    private async Task FinishReturnAsync(Donation donation, Timings timings, CancellationToken stopping)
    {
        foreach (var replica in table.Models.Values.Where(c => c.Donation == donation.Id && c.IsShared))
            if (trash.IsEmpty(replica))
                await trash.RemoveFolderAsync(replica, stopping);
        var left = await LeaveBehindAsync(donation, timings, stopping);
        if (table.Models.Values.Any(c => c.Donation == donation.Id) || !ledger.Forget(donation.Id)) return;
        if (left.Count == 0) LogReturned(donation.Path);
        else WarnOfLeftFiles(donation.Path, left);
    }

    /// <summary>
    /// Stops managing the models that no peer will copy, once they are all that is left in the donated folder, and
    /// returns their descriptions. Waits a while first, because catalogue entries arrive some time after startup.
    /// </summary>
    private async Task<List<string>> LeaveBehindAsync(Donation donation, Timings timings, CancellationToken stopping)
    {
        var localModels = locals.ListInDonation(donation.Id);
        if (localModels.Count == 0 || !await AreUnlistedAsync(localModels, stopping)
            || localModels.Any(m => MustWaitFor(donation, m)))
        {
            _onlyUnlistedSinceMs.Remove(donation.Id);
            return [];
        }
        var now = clock.Now.MonotonicMs;
        _onlyUnlistedSinceMs.TryAdd(donation.Id, now);
        if (now - _onlyUnlistedSinceMs[donation.Id] < timings.StartupQuietMs) return [];
        _onlyUnlistedSinceMs.Remove(donation.Id);
        List<string> left = [];
        foreach (var local in localModels) left.Add(await LeaveBehindAsync(local, stopping));
        return left;
    }

    private Task<bool> AreUnlistedAsync(IReadOnlyList<LocalModelFolder> localModels, CancellationToken stopping)
    {
        // Incomplete slices cannot be handed over either.
        var models = localModels.Where(m => FindServedElsewhere(m) is null)
            .Where(m => !m.Verified.IsEmpty || store.Models.Marks.GetPartial(m.Key).IsEmpty)
            .Select(m => m.Key.Model).ToList();
        return inbox.QueryAsync(core => models.All(model => core?.View?.Find(model) is null), stopping);
    }

    /// <summary>Returns a local replica in another folder that has all of this folder's slices, or null.</summary>
    private LocalReplica? FindServedElsewhere(LocalModelFolder local) =>
        table.Models.TryGetValue(local.Key.Model, out var replica) && replica.LocalKey != local.Key
        && local.Verified.Slices.All(replica.Held.Contains) ? replica : null;

    /// <summary>
    /// Whether this model delays returning the folder to its owner, because of trashed slices, a deadline, running work
    /// or a pending decision by the owner.
    /// </summary>
    private bool MustWaitFor(Donation donation, LocalModelFolder local)
    {
        if (store.Models.Marks.Has(local.Key, ModelFolderFlag.Delete)) return true;
        if (!table.Models.TryGetValue(local.Key.Model, out var replica) || replica.LocalKey != local.Key) return false;
        if (replica.IsBusy || replica.IsScanningForStrays) return true;
        if (replica.Held.IsEmpty && replica.Suspect.IsEmpty) return store.Trash.List().Any(t => t.Key == local.Key);
        return donation.DeadlineMs is not null
            || replica.Listing != ModelCatalogueState.Local
            && store.Models.Marks.Has(local.Key, ModelFolderFlag.Handover);
    }

    /// <summary>
    /// Stops advertising a model, then removes it from the BitTorrent engine and the database. No files are touched.
    /// </summary>
    private async Task<string> LeaveBehindAsync(LocalModelFolder local, CancellationToken stopping)
    {
        if (FindServedElsewhere(local) is { } served)
        {
            locals.Forget(local.Key);
            return $"{served.Entry.Model} in {local.Key.Folder} (served from {served.LocalKey.Folder})";
        }
        var name = local.Key.Model.ToString();
        holdings.PublishDropped(local.Key.Model);
        if (table.Models.TryGetValue(local.Key.Model, out var replica) && replica.LocalKey == local.Key)
        {
            name = replica.Entry.Model;
            await torrents.UnloadAsync(replica, stopping);
        }
        locals.Forget(local.Key);
        return $"{name} in {local.Key.Folder} (no longer in the catalogue)";
    }

    private void WarnOfLeftFiles(string path, List<string> left)
    {
        var more = left.Count > MaxListed ? $", and {left.Count - MaxListed} more" : "";
        var listed = string.Join(", ", left.Take(MaxListed)) + more;
        warnings.Set(new ReplicaWarnings.LeftoverFilesSubject(path),
            $"{path} was given back, but it has files that no other node can take over, so they were not deleted: " +
            $"{listed}",
            $"They may be the last copy: `weightswarm ls --from {ShellText.Quote(path)}` lists them, and " +
            "`weightswarm " +
            $"donate SIZE {ShellText.Quote(path)}` makes this node manage them again");
        LogFilesLeft(path, listed);
    }

    [LoggerMessage(2080, LogLevel.Information, "{Path} is given back: this node no longer stores anything there")]
    private partial void LogReturned(string path);

    [LoggerMessage(2081, LogLevel.Warning, "{Path} is given back; these files remain there: {Models}")]
    private partial void LogFilesLeft(string path, string models);
}
