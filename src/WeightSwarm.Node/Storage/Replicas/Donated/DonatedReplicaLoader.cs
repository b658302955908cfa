using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Loads a model from all donated folders that have part of it. Slices in unusable folders are reported as temporarily
/// unavailable ("away"): the network counts them like those of an offline node, not as lost.
/// </summary>
internal sealed partial class DonatedReplicaLoader(
    NodeStore store, ReplicaTable table, ReplicaReporter reporter, ModelTorrentManager torrents,
    DonatedReplicaOpener opener, ILogger<DonatedReplicaLoader> log)
{
    /// <summary>Loads a model, unless it is already loaded or is in no donated folder.</summary>
    /// <exception cref="TorrentEngineException">The engine rejected the model.</exception>
    /// <exception cref="IOException">A folder cannot be read.</exception>
    public async Task LoadAsync(ModelContent content, CancellationToken stopping)
    {
        if (table.Models.ContainsKey(content.Entry.ModelId)
            || await opener.OpenAsync(content) is not var (replica, away)) return;
        if (replica is not null) await torrents.LoadAsync(replica, stopping);
        await reporter.SetUnavailableAsync(content.Entry, away, inPlace: false, stopping);
        // Not left to the end of the work item, which may load thousands of models.
        reporter.ReportHolding(content.Entry.ModelId);
    }

    /// <summary>Stops advertising a model, cancels its fetches and deletions, and removes its torrents.</summary>
    public async Task UnloadAsync(Hash256 model, CancellationToken stopping)
    {
        reporter.Drop(model);
        opener.ForgetUnavailable(model);
        await reporter.DiscardRequestsAsync(model, stopping);
        await torrents.UnloadAsync(model, stopping);
    }

    /// <summary>Unloads a model and loads it again from the donated folders that are available now.</summary>
    public Task ReloadAsync(Hash256 model, CancellationToken stopping) =>
        ReloadAsync([model], whileUnloaded: () => { }, stopping);

    /// <summary>
    /// Unloads models, runs an action that may change their database records, and loads them again. A model that fails
    /// to load is no longer advertised, and <c>ReplicaReconciler</c> retries it. Models served from the user's own
    /// files are not reloaded.
    /// </summary>
    public async Task ReloadAsync(IEnumerable<Hash256> models, Action whileUnloaded, CancellationToken stopping)
    {
        var unloaded = models.Distinct().Select(model => (Model: model, Old: table.Models.GetValueOrDefault(model)))
            .ToList();
        foreach (var (model, _) in unloaded.Where(each => each.Old is { InPlace: true }))
            opener.ForgetUnavailable(model);
        unloaded.RemoveAll(each => each.Old is { InPlace: true });
        foreach (var (model, _) in unloaded) await torrents.UnloadAsync(model, stopping);
        whileUnloaded();
        foreach (var (model, old) in unloaded)
        {
            await TryLoadAsync(model, old?.Content, stopping);
            // The planner has just undone any deletion that it decided on before the reload.
            await reporter.DiscardRequestsAsync(model, stopping);
            store.Entries.Remove(model);
        }
    }

    /// <summary>
    /// Reloads a model if a pool no longer shows one of its files, or (if <paramref name="mayBeDenied"/>) a file in one
    /// of its donated folders is no longer readable.
    /// </summary>
    public async Task<bool> ReloadIfUnavailableAsync(LocalReplica replica, bool mayBeDenied, CancellationToken stopping)
    {
        async Task<bool> IsDeniedAsync(ReplicaFolder folder) =>
            mayBeDenied && await DonatedReplicaOpener.FindUnreadableAsync(replica.Content, folder) is not null;
        foreach (var folder in replica.Folders.Where(folder => folder.Donation is not null))
            if (await MissingPoolFiles.HasNewAsync(replica, folder) || await IsDeniedAsync(folder))
            {
                await ReloadAsync(replica.Entry.ModelId, stopping);
                return true;
            }
        return false;
    }

    /// <summary>
    /// Calls <see cref="LoadAsync"/>, reading the metadata from the database if <paramref name="content"/> is null. On
    /// failure, logs why and stops advertising the model.
    /// </summary>
    public async Task TryLoadAsync(Hash256 model, ModelContent? content, CancellationToken stopping)
    {
        content ??= store.Entries.Get(model) is { } entry
            ? ModelContentProvider.ReadKnown(store.Content, entry).Content : null;
        try
        {
            if (content is not null) await LoadAsync(content, stopping);
            else opener.ForgetUnavailable(model);
            if (!table.Models.ContainsKey(model) && !table.Unavailable.ContainsKey(model))
                reporter.Drop(model);
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            LogNotLoaded(content!.Entry.Model, e.Message);
            reporter.Drop(model);
        }
    }

    [LoggerMessage(2092, LogLevel.Error, "{Model} is not served for now: {Problem}")]
    private partial void LogNotLoaded(string model, string problem);
}
