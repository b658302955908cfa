using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// The owner ends this node's part in one model. The owner's own files are no longer served, and stay as they are; what
/// donations hold goes the way of every release: when others have proved that they hold it,
/// unless the owner orders its deletion.
/// </summary>
internal sealed class ModelUnsharing(
    NodeStore store, CustodyTable table, CustodyWarnings warnings, SliceFetcher fetcher, FilesInPlace inPlace,
    TrashBin trash, ModelDeletion deletion, CustodyReconciler reconciler)
{
    /// <summary>What can end at once, ends: files in place, fetches, and whatever there was to warn of.</summary>
    public async Task EndAsync(Hash256 model, bool deletes, CancellationToken stopping)
    {
        await inPlace.ForgetAsync(model, stopping);
        if (deletes) await deletion.DeleteAsync(model, stopping);
        else await reconciler.RefreshAsync(model, stopping);
        if (table.Models.TryGetValue(model, out var custody))
        {
            await fetcher.GiveUpAllAsync(custody, stopping);
            if (custody.IsShared && trash.IsEmpty(custody)) await trash.RemoveFolderAsync(custody, stopping);
        }
        warnings.EndOf(model);
    }

    /// <summary>What is to be given up of a donation because its models are not shared any more; null for
    /// nothing.</summary>
    public ReleaseDemand? DemandOf(DonationStatus status)
    {
        var unshared = store.Unshared.List();
        if (unshared.Count == 0 || status.State == DonationState.Away) return null;
        var held = table.HeldIn(status.Donation.Id).Where(model => unshared.Contains(model.Key))
            .ToImmutableSortedDictionary(model => model.Key, model => model.Value);
        return held.IsEmpty ? null
            : new ReleaseDemand(status.Donation.Path, ReleaseReason.Drain, long.MaxValue, DeadlineUnixMs: null, held);
    }
}
