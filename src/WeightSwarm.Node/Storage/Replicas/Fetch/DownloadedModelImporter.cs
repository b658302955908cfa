using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Turns a finished HTTP download into ordinary replicas in a donated folder. The node may delete them later, once the
/// network has enough other replicas.
/// </summary>
internal sealed class DownloadedModelImporter(
    DonationLedger ledger, ReplicaTable table, ReplicaReporter reporter, ModelTorrentManager torrents,
    DonatedModelFolders folders, DonatedReplicaLoader loader)
{
    /// <summary>Moves a download to the model's folder and serves it. It must be complete and already hashed.</summary>
    /// <exception cref="IOException">The donated folder is unavailable, or a disk operation failed.</exception>
    public async Task IngestAsync(ReplicaWorkQueue.ImportDownloadedFilesRequest request, CancellationToken stopping)
    {
        var (entry, content) = (request.Content.Entry, request.Content);
        reporter.ReportAdded(entry.ModelId);
        if (ledger.GetStatus(request.Donation) is not { State: not DonationState.Away } status)
            throw new IOException($"the donated folder that contains '{request.Folder}' is unavailable");
        if (table.Models.TryGetValue(entry.ModelId, out var known))
        {
            if (known.Held.Count == entry.Slices)
            {
                // This may be the save folder itself, if an earlier run stopped before reporting success.
                if (!known.Folders.Any(each => DonationPaths.IsWithin(request.Folder, each.SaveFolder)))
                    await HungFolderGuard.RunAsync(
                        status.Donation.Path, () => Directory.Delete(request.Folder, recursive: true),
                        HungFolderGuard.SlowSeconds);
                return;
            }
            await torrents.UnloadAsync(entry.ModelId, stopping);
        }
        await folders.ImportAsync(content, request.Folder, status.Donation, stopping);
        await loader.LoadAsync(content, stopping);
    }
}
