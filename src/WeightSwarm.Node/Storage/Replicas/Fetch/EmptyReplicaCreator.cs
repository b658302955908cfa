using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Prepares to store a model that the planner wants and that has no local data yet: fetches its manifest and .torrent,
/// then creates its folder in donated storage.
/// </summary>
internal sealed partial class EmptyReplicaCreator(
    SwarmHandle swarm, ReplicaWorkQueue queue, ModelMetadataProvider contents, ReplicaTable table,
    SliceFolderSelector placer,
    DonatedReplicaLoader loader, ModelCatalogueStatusLookup listings, ILogger<EmptyReplicaCreator> log)
{
    // Slices waiting for their model's metadata.
    private readonly SortedDictionary<Hash256, SortedSet<int>> _waiting = [];

    /// <summary>
    /// Holds back a slice's fetch, and starts fetching its model's manifest and .torrent. The result is queued as
    /// <see cref="ReplicaWorkQueue.MetadataFetched"/>.
    /// </summary>
    public void Prepare(Hash256 model, int slice, CancellationToken stopping)
    {
        if (!_waiting.TryGetValue(model, out var slices))
        {
            _waiting[model] = slices = [];
            queue.RunInBackground(() => PrepareAsync(model, stopping));
        }
        slices.Add(slice);
    }

    /// <summary>Removes a slice that is waiting for its model's metadata but is no longer wanted.</summary>
    public void Forget(Hash256 model, int slice) => _waiting.GetValueOrDefault(model)?.Remove(slice);

    /// <summary>Cancels and returns the fetches that are waiting for a model's metadata (null: any model's).</summary>
    public IReadOnlyList<(Hash256 Model, int Slice)> Cancel(Hash256? model)
    {
        var cancelled = _waiting.Where(waiting => model is null || waiting.Key == model)
            .SelectMany(waiting => waiting.Value.Select(slice => (waiting.Key, slice))).ToList();
        foreach (var (id, slice) in cancelled) Forget(id, slice);
        return cancelled;
    }

    /// <summary>Removes and returns the slices that were waiting for this finished metadata fetch.</summary>
    public IReadOnlyCollection<int> DequeueWaiting(ReplicaWorkQueue.MetadataFetched prepared)
    {
        if (!_waiting.Remove(prepared.Model, out var slices)) return [];
        if (prepared.Content is null) LogNotPrepared(prepared.Model, prepared.Problem);
        return slices;
    }

    /// <summary>
    /// Returns a model's replica, creating it if necessary in the donated folder with the most space. Returns null if
    /// none has <paramref name="sliceBytes"/> (the largest wanted slice) free, or the folder is unusable.
    /// </summary>
    public async Task<LocalReplica?> OpenAsync(
        ValidatedModelMetadata content, long sliceBytes, CancellationToken stopping)
    {
        // The user may have added the model in place during preparation; do not replace it.
        if (table.Models.TryGetValue(content.Entry.ModelId, out var known)) return known;
        if (!(await listings.FindAsync(content.Entry.ModelId, stopping)).CanSeed(content.Entry)) return null;
        if (await placer.ChooseDonationAsync(content, sliceBytes, stopping) is not { } donation
            || await placer.CreateFolderAsync(content, donation, stopping) is null) return null;
        await loader.TryLoadAsync(content.Entry.ModelId, content, stopping);
        return table.Models.GetValueOrDefault(content.Entry.ModelId);
    }

    private async Task<ReplicaWorkQueue.WorkItem?> PrepareAsync(Hash256 model, CancellationToken stopping)
    {
        try
        {
            var (entry, holders) = await swarm.QueryAsync(core => (
                core?.View?.Find(model)?.Entry,
                ModelSourceFinder.GetHolders(core?.Snapshot, model)), stopping);
            var (content, problem) = entry is null
                ? (null, "the model is no longer in the catalogue")
                : await contents.GetAsync(entry, holders, stopping);
            return new ReplicaWorkQueue.MetadataFetched(model, content, problem);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The state folder's volume is full or faulty. This is retried when the planner next wants the model.
            return new ReplicaWorkQueue.MetadataFetched(
                model, null, $"its manifest and .torrent cannot be saved: {e.Message}");
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            LogPreparationStopped(model);
            return null;
        }
    }

    [LoggerMessage(2001, LogLevel.Warning, "Cannot fetch {Model} yet: {Problem}")]
    private partial void LogNotPrepared(Hash256 model, string problem);

    [LoggerMessage(2003, LogLevel.Debug, "Stopped while preparing {Model}")]
    private partial void LogPreparationStopped(Hash256 model);
}
