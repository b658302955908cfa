using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Chooses the location from which a model in the database is served. Never modifies model files.</summary>
internal sealed partial class LocalReplicaLoader(
    NodeStore store, InPlaceModelSeeder inPlace, DonatedReplicaLoader donated, ILogger<LocalReplicaLoader> log)
{
    /// <summary>
    /// Starts serving a model from the location that has the most of it: one of the user's own folders, or the donated
    /// folders taken together. Ties go to the location with the fewest changed files. Returns false after an error that
    /// is worth retrying.
    /// </summary>
    public async Task<bool> LoadAsync(ValidatedModelMetadata content, CancellationToken stopping)
    {
        var failed = false;
        var all = store.Models.ListFolders(content.Entry.ModelId);
        var donatedCount = all.Where(m => !m.InPlace).SelectMany(m => m.Verified.Slices).Distinct().Count();
        // Null stands for all donated folders together.
        foreach (var local in all.Where(m => m.InPlace).Append(null)
            .OrderByDescending(m => m?.Verified.Count ?? donatedCount)
            .ThenBy(m => m is null ? 0 : InPlaceModelFiles.FindChanges(m.Key.Folder, m.Files).Length))
        {
            try
            {
                await (local is null
                    ? donated.LoadAsync(content, stopping) : inPlace.ResumeAsync(content, local, stopping));
            }
            catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
            {
                LogNotLoaded(content.Entry.Model, e.Message);
                failed = true;
            }
        }
        return !failed;
    }

    [LoggerMessage(2031, LogLevel.Error, "{Model} cannot be served at the moment: {Problem}")]
    private partial void LogNotLoaded(string model, string problem);
}
