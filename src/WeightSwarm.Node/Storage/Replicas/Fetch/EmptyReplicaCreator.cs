using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Prepares to store a model that the planner wants and that has no local data yet: fetches its manifest, .torrent
/// and commit proof, then creates its folder in donated storage.
/// </summary>
internal sealed partial class EmptyReplicaCreator(
    DeclinedHashMatcher declined, ModelContentProvider contents, ListingLookup listings,
    SliceFolderSelector selector, DonatedReplicaLoader loader, Clock clock, ILogger<EmptyReplicaCreator> log)
{
    private static readonly TimeSpan _proofTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Gets a model's manifest and .torrent; null if they are unavailable or declined. Thread-safe.</summary>
    public async Task<ModelContent?> FetchMetadataAsync(Hash256 model, CancellationToken stopping)
    {
        try
        {
            var listing = await listings.FindAsync(model, stopping);
            var (content, problem) = listing is { State: ListingState.Catalogued, Entry: { } entry }
                ? await contents.GetAsync(entry, stopping)
                : (null, "the model is no longer in the catalogue");
            if (content is null) LogNotPrepared(model, problem);
            if (content is null || declined.Match(content.Entry).Any()) return null;
            await TrySaveProofAsync(content, stopping);
            return content;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The state folder's volume is full or faulty. This is retried when the planner next wants the model.
            LogNotPrepared(model, $"its manifest and .torrent cannot be saved: {e.Message}");
            return null;
        }
    }

    /// <summary>
    /// Creates and loads a replica in the donated folder with the most space. Does nothing if none has
    /// <paramref name="sliceBytes"/> (the largest wanted slice) free, or the folder is unusable.
    /// </summary>
    public async Task CreateAsync(ModelContent content, long sliceBytes, CancellationToken stopping)
    {
        if ((await listings.FindAsync(content.Entry.ModelId, stopping)).CanSeed(content.Entry)
            && await selector.TryCreateAsync(content, sliceBytes, stopping))
            await loader.TryLoadAsync(content.Entry.ModelId, content, stopping);
    }

    // The proof comes before the weights, because the node that has it may leave as soon as this copy counts.
    private async Task TrySaveProofAsync(ModelContent content, CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(_proofTimeout, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        try
        {
            await contents.SaveProofAsync(content.Entry, content.Manifest, GitCommitProof.MaxBytes, either.Token);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            // The weights matter more, and a holder keeps asking for a proof that it lacks.
        }
    }

    [LoggerMessage(2001, LogLevel.Warning, "Cannot fetch {Model} yet: {Problem}")]
    private partial void LogNotPrepared(Hash256 model, string problem);
}
