using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>Recognises read errors that do not mean lost data, and reloads the affected model.</summary>
internal sealed class BenignFaultDetector(
    DonatedVolumeMonitor volumes, InPlaceModelSeeder inPlace, DonatedReplicaLoader loader)
{
    /// <summary>
    /// Whether an error occurred because a disk was unmounted or replaced, the user changed their own file, or (if
    /// <paramref name="mayBeDenied"/>) permissions changed. <paramref name="file"/> is null if the error names none.
    /// </summary>
    public async Task<bool> IsBenignAsync(
        LocalReplica replica, string? file, bool mayBeDenied, CancellationToken stopping)
    {
        if (replica.InPlace) return await inPlace.IsCausedByOwnerAsync(replica, file, stopping);
        await volumes.UpdateAsync(stopping);
        return !replica.IsLoaded || await loader.ReloadIfUnavailableAsync(replica, mayBeDenied, stopping);
    }
}
