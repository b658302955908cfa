using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Unregisters a folder that is no longer donated, once its data has moved elsewhere.</summary>
/// <remarks>Two kinds of data are left on disk for the user, because no peer will copy them: models that are not in the
/// catalogue, and unadvertised spare copies of models that are served from the user's own files. If a model is
/// withdrawn after <c>donate 0</c>, the node waits for the user to decide.</remarks>
internal sealed partial class HandoverFinisher(
    NodeStore store, DonationLedger ledger, SwarmHandle swarm, Clock clock, ReplicaTable table,
    ReplicaWarnings warnings, DonatedReplicaLoader loader, DonationCleaner cleaner,
    ILogger<HandoverFinisher> log)
{
    private const int MaxListed = 5;

    // For each folder being given back, the monotonic time (ms) since which it has held only unlisted models.
    private readonly Dictionary<Guid, long> _onlyUnlistedSinceMs = [];

    /// <summary>
    /// Sets <see cref="ModelFolderStateKey.Handover"/> on the catalogued models in folders that are no longer donated.
    /// Call before <see cref="ReplicaReconciler"/> runs, or a model that has just been withdrawn would miss the flag.
    /// </summary>
    public void MarkHandovers()
    {
        var returning = store.Donations.List().Where(d => d.Returning).Select(d => (Guid?)d.Id).ToHashSet();
        var flags = store.Models.Flags;
        var marked = flags.List(ModelFolderStateKey.Handover).ToHashSet();
        if (returning.Count == 0 && marked.Count == 0) return;
        foreach (var (replica, folder) in table.ListFolders())
        {
            var (key, isReturning) = (folder.Key, returning.Contains(folder.Donation));
            if (!isReturning && marked.Contains(key)) flags.Clear(key, ModelFolderStateKey.Handover);
            if (isReturning && replica.Listing == ListingState.Catalogued && !marked.Contains(key))
                flags.Set(key, ModelFolderStateKey.Handover);
        }
    }

    /// <summary>
    /// Deletes incomplete data from the folders that are no longer donated, and unregisters those that are empty.
    /// </summary>
    public async Task FinishReturnAsync(
        ImmutableArray<DonationStatus> donations, TimingProfile timings, CancellationToken stopping)
    {
        foreach (var status in donations.Where(s => !s.Donation.Returning))
            warnings.Clear(DiagnosticKinds.FilesLeftBehind, status.Donation.Path);
        // After a crash, the database would still list a folder whose marker is gone.
        if (!store.Writability.IsWritable) return;
        foreach (var status in donations.Where(s => s.State == DonationState.Returning))
            await FinishReturnAsync(status, timings, stopping);
    }

    private async Task FinishReturnAsync(DonationStatus status, TimingProfile timings, CancellationToken stopping)
    {
        var donation = status.Donation;
        foreach (var (replica, folder) in table.ListFolders(donation.Id))
            // An uncatalogued model's only folder may hold more than the database knows.
            if (replica.IsShared || replica.Folders.Length > 1)
                await cleaner.RemoveIfEmptyAsync(replica, folder, stopping);
        var left = await LeaveBehindAsync(status, timings, stopping);
        if (left.Count > 0) WarnOfLeftFiles(donation.Path, left);
        if (table.ListFolders(donation.Id).Count > 0 || !ledger.Forget(donation.Id)) return;
        warnings.ClearDonation(donation.Path);
        if (left.Count == 0) LogReturned(donation.Path);
    }

    /// <summary>
    /// If a folder has only models that no peer will copy, removes them from the database so that the folder can be
    /// unregistered. Their files stay. Waits a while first, because catalogue entries arrive some time after startup.
    /// Returns a line of text about each model.
    /// </summary>
    private async Task<List<string>> LeaveBehindAsync(
        DonationStatus status, TimingProfile timings, CancellationToken stopping)
    {
        var (donation, localModels) = (status.Donation, store.ListFolders(status.Donation.Id));
        // Nothing can be deleted from a read-only disk, so it is finished once its slices are held elsewhere.
        var isReadOnly = status.Fault?.Cause == DonationFaultCause.ReadOnly;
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

    private async Task<bool> AreUnlistedAsync(IReadOnlyList<LocalModelFolder> localModels, CancellationToken stopping)
    {
        var view = await swarm.GetViewAsync(stopping);
        // Incomplete slices cannot be handed over either.
        return localModels.Where(m => FindServedElsewhere(m) is null)
            .Where(m => !m.Verified.IsEmpty || store.Models.Flags.GetPartial(m.Key).IsEmpty)
            .All(m => view?.Find(m.Key.Model) is null);
    }

    private bool IsHandedOver(LocalModelFolder local)
    {
        if (!local.Verified.IsEmpty) return false;
        if (table.Find(local.Key) is not var (replica, folder)) return true;
        return !folder.Scan.IsPending && replica.GetSlicesIn(folder, replica.Stored).Slices.All(replica.Trash.Contains);
    }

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
        if (donation.DeadlineMs is not null) return true;
        return replica.Listing != ListingState.Local && store.Models.Flags.Has(local.Key, ModelFolderStateKey.Handover);
    }

    /// <summary>Removes a model's folder from the database and the torrent engine. No files are touched.</summary>
    private async Task<string> LeaveBehindAsync(LocalModelFolder local, CancellationToken stopping)
    {
        var name = store.Entries.Get(local.Key.Model)?.Model ?? local.Key.Model.ToString();
        var reason = FindServedElsewhere(local) is { } served ? $"served from {served.Folders[0].Key.Folder}"
            : local.Verified.IsEmpty ? "incomplete" : "no longer in the catalogue";
        await loader.ReloadAsync([local.Key.Model], whileUnloaded: () => store.ForgetFolder(local.Key), stopping);
        return $"{name} in {local.Key.Folder} ({reason})";
    }

    private void WarnOfLeftFiles(string path, List<string> left)
    {
        var more = left.Count > MaxListed ? $", and {left.Count - MaxListed} more" : "";
        var listed = string.Join(", ", left.Take(MaxListed)) + more;
        warnings.Set(new Diagnostic(
            DiagnosticKinds.FilesLeftBehind, path,
            $"{path} is no longer donated, but these models were left in it because no other node can copy them: " +
            listed,
            DonationActions.Donate(0, path, "Donate the folder again").Suggest(
                command => $"These may be the last copies: `weightswarm ls --from {ShellQuoting.Quote(path)}` " +
                    $"lists them, and {command} makes this node manage them again",
                "These may be the last copies")),
            isResolved: () => !DonationStructure.HasModels(path));
        LogFilesLeft(path, listed);
    }

    [LoggerMessage(2080, LogLevel.Information, "{Path} is no longer donated: this node stores nothing there")]
    private partial void LogReturned(string path);

    [LoggerMessage(2081, LogLevel.Warning, "{Path} is no longer donated; these models remain there: {Models}")]
    private partial void LogFilesLeft(string path, string models);
}
