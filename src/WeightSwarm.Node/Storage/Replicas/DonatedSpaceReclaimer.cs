using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Moves;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Frees space that the user no longer donates: plans moves to other donated folders, asks the planner to move the rest
/// to peers, and unregisters a folder once it is empty.
/// </summary>
/// <remarks>Two kinds of data are left on disk for the user, because no peer will copy them: models that are not in the
/// catalogue, and unadvertised spare copies of models that are served from the user's own files. If a model is
/// withdrawn after <c>donate 0</c>, the node waits for the user to decide.</remarks>
internal sealed partial class DonatedSpaceReclaimer(
    NodeStore store, DonationLedger ledger, SwarmHandle swarm, Clock clock, ReplicaTable table,
    ReplicaWarnings warnings, StoredSliceTracker holdings, LocalModelSeeder locals, DonatedReplicaLoader loader,
    DonatedFolderCleaner eraser, FileDeduplicator deduplicator, StopSharingModelOperation unsharing,
    UncataloguedModelEvictor unlisted, ILogger<DonatedSpaceReclaimer> log)
{
    private const int MaxListed = 5;

    // For each folder being given back, the monotonic time (ms) since which it has held only unlisted models.
    private readonly Dictionary<Guid, long> _onlyUnlistedSinceMs = [];
    private readonly LowSpacePolicy _lowSpace = new(store.Shortages, clock);
    private readonly SharedDataFilter _shared = new(table, ledger.Unfreed);
    // Folders whose usage is final: filled holes are punched and identical files are merged.
    private readonly HashSet<Guid> _measured = [];
    private ImmutableArray<FreeUpSpaceRequest> _lastDemands = [];

    /// <summary>
    /// Plans how to free the space that each donated folder must give up. Returns the moves to this node's other
    /// donated folders. Slices that do not fit there are passed to the replication planner, to be moved to peers.
    /// </summary>
    public IReadOnlyList<SliceMove> PublishDemands(
        ImmutableArray<DonatedFolderStatus> donations, TimingProfile timings, bool isClockSuspect)
    {
        // Without a network there are no peers to drain to.
        var drain = store.Drain.Get() is { } order && store.Membership.Get() is not null ? order : null;
        var planner = new SliceMovePlanner(table, donations, clock.Now.MonotonicMs, ledger.UsesSliceFiles);
        List<FreeUpSpaceRequest?> all = [], catalogued = [];
        var surveyMs = LowSpacePolicy.GetGracePeriodMs(timings);
        foreach (var status in donations)
        {
            ledger.Unfreed.Update(status);
            var (id, isMeasured, unshared) = (status.Donation.Id, IsMeasured(status), unsharing.GetDemand(status));
            var forPeers = _lowSpace.Apply(id, GetDemand(status, drain), timings, status.UnfreedBytes) is { } demand
                && (isMeasured || demand.Bytes == long.MaxValue)
                ? planner.Plan(status, demand, useOtherDonations: drain is null) : null;
            all.AddRange(unshared, forPeers);
            catalogued.Add(unlisted.KeepCatalogued(unshared));
            catalogued.Add(_shared.Apply(id, unlisted.KeepCatalogued(forPeers), clock.Now.MonotonicMs, surveyMs));
        }
        holdings.PlannedMoveBytes = planner.PlannedBytes;
        unlisted.Update(all.OfType<FreeUpSpaceRequest>(), isClockSuspect ? null : clock.Now.UnixMs);
        var demands = catalogued.OfType<FreeUpSpaceRequest>().Where(demand => !demand.From.IsEmpty).ToImmutableArray();
        if (!demands.IsEmpty || !_lastDemands.IsEmpty) swarm.Post(new CoreInput.FreeUpSpaceRequestsChanged(demands));
        _lastDemands = demands;
        return planner.Moves;
    }

    /// <summary>
    /// Whether a donated folder's first scan and deduplication have finished, so that its quota can be enforced. Until
    /// then its usage may be too high: copying a folder can fill sparse holes and turn hard links into copies.
    /// </summary>
    public bool IsMeasured(DonatedFolderStatus status)
    {
        var id = status.Donation.Id;
        if (status.State == DonatedFolderState.Away) _measured.Remove(id);
        else if (!_measured.Contains(id) && !deduplicator.IsPending(id)
            && !table.ListFolders(id).Exists(each => each.Folder.Scan.IsPending)) _measured.Add(id);
        return _measured.Contains(id);
    }

    private FreeUpSpaceRequest? GetDemand(DonatedFolderStatus status, NodeDrainRequest? drain) =>
        SpaceToFreeCalculator.Compute(
            status, table.GetReclaimableBytes(status.Donation.Id), drain,
            id => table.GetHeldSlices(id, withDuplicates: true)) is { } demand
            ? demand with { DeadlineUnixMs = store.Deadlines.ToUnixMs(demand.DeadlineUnixMs) } : null;

    /// <summary>
    /// Sets <see cref="ModelFolderStateKey.Handover"/> on the catalogued models in folders that are no longer donated.
    /// Call before <see cref="ReplicaReconciler"/> runs, or a model that has just been withdrawn would miss the flag.
    /// </summary>
    public void MarkHandovers()
    {
        var returning = store.Donations.List().Where(d => d.Returning).Select(d => (Guid?)d.Id).ToHashSet();
        var marks = store.Models.Flags;
        var marked = marks.List(ModelFolderStateKey.Handover).ToHashSet();
        if (returning.Count == 0 && marked.Count == 0) return;
        foreach (var (replica, folder) in table.ListFolders())
        {
            var (key, isReturning) = (folder.Key, returning.Contains(folder.Donation));
            if (!isReturning && marked.Contains(key)) marks.Clear(key, ModelFolderStateKey.Handover);
            if (isReturning && replica.Listing == ModelCatalogueState.Catalogued && !marked.Contains(key))
                marks.Set(key, ModelFolderStateKey.Handover);
        }
    }

    /// <summary>
    /// Deletes incomplete data from the folders that are no longer donated, and unregisters those that are empty.
    /// </summary>
    public async Task FinishReturnAsync(
        ImmutableArray<DonatedFolderStatus> donations, TimingProfile timings, CancellationToken stopping)
    {
        foreach (var status in donations.Where(s => !s.Donation.Returning))
            warnings.Clear(new ReplicaWarnings.LeftoverFilesProblem(status.Donation.Path));
        foreach (var status in donations.Where(s => s.State == DonatedFolderState.Returning))
            await FinishReturnAsync(status, timings, stopping);
    }

    private async Task FinishReturnAsync(DonatedFolderStatus status, TimingProfile timings, CancellationToken stopping)
    {
        var donation = status.Donation;
        foreach (var (replica, folder) in table.ListFolders(donation.Id))
            // An uncatalogued model's only folder may hold more than the database knows.
            if (replica.IsShared || replica.Folders.Length > 1)
                await eraser.RemoveIfEmptyAsync(replica, folder, stopping);
        var left = await LeaveBehindAsync(status, timings, stopping);
        if (left.Count > 0) WarnOfLeftFiles(donation.Path, left);
        if (table.ListFolders(donation.Id).Count > 0 || !ledger.Forget(donation.Id)) return;
        warnings.ClearFolder(donation.Path);
        warnings.Clear(new ReplicaWarnings.DiskFullProblem(donation.Id));
        if (left.Count == 0) LogReturned(donation.Path);
    }

    /// <summary>
    /// If a folder has only models that no peer will copy, removes them from the database so that the folder can be
    /// unregistered. Their files stay. Waits a while first, because catalogue entries arrive some time after startup.
    /// Returns a line of text about each model.
    /// </summary>
    private async Task<List<string>> LeaveBehindAsync(
        DonatedFolderStatus status, TimingProfile timings, CancellationToken stopping)
    {
        var (donation, localModels) = (status.Donation, locals.ListInDonation(status.Donation.Id));
        // Nothing can be deleted from a read-only disk, so it is finished once its slices are held elsewhere.
        var isReadOnly = status.Fault?.Cause == DonatedFolderFaultCause.ReadOnly;
        var handedOver = localModels.Where(m => isReadOnly && IsHandedOver(m)).ToList();
        var others = localModels.Except(handedOver).ToList();
        if (localModels.Count == 0 || !await AreUnlistedAsync(others, stopping)
            || others.Exists(m => MustWaitFor(donation, m)))
        {
            _onlyUnlistedSinceMs.Remove(donation.Id);
            return [];
        }
        var now = clock.Now.MonotonicMs;
        _onlyUnlistedSinceMs.TryAdd(donation.Id, now);
        if (now - _onlyUnlistedSinceMs[donation.Id] < timings.StartupQuietMs) return [];
        _onlyUnlistedSinceMs.Remove(donation.Id);
        List<string> left = [];
        foreach (var local in others) left.Add(await LeaveBehindAsync(local, stopping));
        foreach (var local in handedOver) await LeaveBehindAsync(local, stopping);
        return left;
    }

    private Task<bool> AreUnlistedAsync(IReadOnlyList<LocalModelFolder> localModels, CancellationToken stopping)
    {
        // Incomplete slices cannot be handed over either.
        var models = localModels.Where(m => FindServedElsewhere(m) is null)
            .Where(m => !m.Verified.IsEmpty || store.Models.Flags.GetPartial(m.Key).IsEmpty)
            .Select(m => m.Key.Model).ToList();
        return swarm.QueryAsync(core => models.All(model => core?.View?.Find(model) is null), stopping);
    }

    private bool IsHandedOver(LocalModelFolder local) => local.Verified.IsEmpty
        && (table.Find(local.Key) is not var (replica, folder)
            || !folder.Scan.IsPending
            && replica.GetSlicesIn(folder, replica.Stored).Slices.All(replica.Trash.Contains));

    /// <summary>Finds a replica in the user's own files that has every slice of <paramref name="local"/>.</summary>
    private LocalReplica? FindServedElsewhere(LocalModelFolder local) =>
        table.Models.TryGetValue(local.Key.Model, out var replica) && replica.InPlace
            && local.Verified.Slices.All(replica.Held.Contains) ? replica : null;

    /// <summary>
    /// Whether a donated folder cannot be unregistered yet because of this model. That is so if the model has work in
    /// progress or slices in the trash, if a deletion deadline is set, or if the model left the catalogue while the
    /// folder was being emptied and the user has yet to decide about it.
    /// </summary>
    private bool MustWaitFor(Donation donation, LocalModelFolder local)
    {
        if (store.Models.Flags.Has(local.Key, ModelFolderStateKey.Delete)) return true;
        if (table.Find(local.Key) is not var (replica, folder)) return false;
        if (replica.IsBusy || folder.Scan.IsPending || !replica.Moving.IsEmpty) return true;
        if (replica.GetSlicesIn(folder, replica.Stored).Slices.All(replica.Trash.Contains))
            return store.Trash.ListSlices(local.Key).Count > 0;
        return donation.DeadlineMs is not null
            || replica.Listing != ModelCatalogueState.Local
            && store.Models.Flags.Has(local.Key, ModelFolderStateKey.Handover);
    }

    /// <summary>Removes a model's folder from the database and the torrent engine. No files are touched.</summary>
    private async Task<string> LeaveBehindAsync(LocalModelFolder local, CancellationToken stopping)
    {
        var name = store.Entries.Get(local.Key.Model)?.Model ?? local.Key.Model.ToString();
        var reason = FindServedElsewhere(local) is { } served ? $"served from {served.Folders[0].Key.Folder}"
            : local.Verified.IsEmpty ? "incomplete" : "no longer in the catalogue";
        await loader.ReloadAsync([local.Key.Model], whileUnloaded: () => locals.Forget(local.Key), stopping);
        return $"{name} in {local.Key.Folder} ({reason})";
    }

    private void WarnOfLeftFiles(string path, List<string> left)
    {
        var more = left.Count > MaxListed ? $", and {left.Count - MaxListed} more" : "";
        var listed = string.Join(", ", left.Take(MaxListed)) + more;
        warnings.Set(new ReplicaWarnings.LeftoverFilesProblem(path),
            $"{path} is no longer donated, but these models were left in it because no other node can copy them: " +
            listed,
            $"These may be the last copies: `weightswarm ls --from {ShellQuoting.Quote(path)}` lists them, and " +
            $"`weightswarm donate SIZE {ShellQuoting.Quote(path)}` makes this node manage them again",
            isResolved: () => !DonatedFolderStructure.HasModels(path));
        LogFilesLeft(path, listed);
    }

    [LoggerMessage(2080, LogLevel.Information, "{Path} is no longer donated: this node stores nothing there")]
    private partial void LogReturned(string path);

    [LoggerMessage(2081, LogLevel.Warning, "{Path} is no longer donated; these models remain there: {Models}")]
    private partial void LogFilesLeft(string path, string models);
}
