using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Turns a finished HTTP download into ordinary replicas in a donated folder. The node may delete them later, once the
/// network has enough other replicas.
/// </summary>
internal sealed class DownloadedModelImporter(
    DonationLedger ledger, ReplicaTable table, ModelTorrentManager torrents, DonatedModelFolders folders,
    DonatedReplicaLoader loader, ReplicaWorkQueue queue, ErasureGate gate, OwnerDeadlines deadlines)
{
    /// <summary>
    /// Stores the slices that a hashed download has, or drops it if an intact copy is already stored. Not for the
    /// replica loop.
    /// </summary>
    /// <exception cref="IOException">The donated folder is unavailable, or a disk operation failed.</exception>
    public async Task ImportAsync(
        ModelContent content, Guid donation, string folder, SliceSet slices, CancellationToken cancellation)
    {
        var model = content.Entry.ModelId;
        var stored = await queue.InvokeAsync(_ =>
        {
            deadlines.Exempt(model);
            return Task.FromResult(table.Models.GetValueOrDefault(model));
        });
        // Only a complete download can replace what is stored.
        if (stored is not null && slices.Count < content.Entry.Slices) return;
        if (stored is not null && ledger.GetStatus(donation) is { IsWritable: true } status
            && await gate.DropDownloadAsync(stored, status.Donation, folder, cancellation)) return;
        await queue.IngestAsync(content, donation, folder, slices);
    }

    /// <summary>Moves a download to the model's folder and serves it. It must be hashed already.</summary>
    /// <exception cref="IOException">The donated folder is unavailable, or a disk operation failed.</exception>
    public async Task IngestAsync(ReplicaWorkQueue.ImportDownloadedFilesRequest request, CancellationToken stopping)
    {
        var (entry, content) = (request.Content.Entry, request.Content);
        if (ledger.GetStatus(request.Donation) is not { State: not DonationState.Away } status)
            throw new IOException($"the donated folder that contains '{request.Folder}' is unavailable");
        await torrents.UnloadAsync(entry.ModelId, stopping);
        await folders.ImportAsync(content, request.Folder, request.Slices, status.Donation, stopping);
        await loader.LoadAsync(content, stopping);
    }
}
