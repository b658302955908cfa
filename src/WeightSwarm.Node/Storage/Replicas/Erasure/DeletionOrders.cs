using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Storage.Replicas.Erasure;

/// <summary>Whether the owner's order to delete a whole model applies now.</summary>
internal enum DeletionOrderState
{
    /// <summary>The order depends on the catalogue, and this node may be behind.</summary>
    Undecided,
    InForce,
    Revoked,
}

/// <summary>Checks whether the reason for which the owner ordered a model's deletion still holds.</summary>
internal sealed class DeletionOrders(NodeStore store, LiveSettings settings, SwarmHandle swarm, ListingLookup listings)
{
    /// <summary>Checks the order for which a folder is flagged. A command that is not postponed is in force.</summary>
    public async Task<DeletionOrderState> CheckAsync(LocalModelKey key, bool isPostponed, CancellationToken stopping)
    {
        var order = (DeletionOrder?)store.Models.Flags.GetNumber(key, ModelFolderStateKey.Delete);
        if (order is null) return DeletionOrderState.Revoked;
        if (order == DeletionOrder.DeleteWithdrawn) return await CheckSettingAsync(key.Model, stopping);
        if (!isPostponed) return DeletionOrderState.InForce;
        // `accept` and `add` undo an `unshare`.
        if (store.Unshared.GetRule(key.Model) is null) return DeletionOrderState.Revoked;
        if (order == DeletionOrder.Unshare) return DeletionOrderState.InForce;

        var isCurrent = await swarm.GetSnapshotAsync(stopping) is null or { IsCaughtUp: true }
            or { View.Nodes.Count: <= 1 };
        var listing = await listings.FindAsync(key.Model, stopping);
        if (listing.State is ListingState.Catalogued or ListingState.Proposed) return DeletionOrderState.Revoked;
        return isCurrent ? DeletionOrderState.InForce : DeletionOrderState.Undecided;
    }

    /// <summary>
    /// Checks whether <c>catalogue.delete-withdrawn</c> covers a model. It spares those that the owner has pinned, is
    /// offering again, or has in a folder of their own.
    /// </summary>
    public async Task<DeletionOrderState> CheckSettingAsync(Hash256 model, CancellationToken stopping)
    {
        if (!settings.Latest.Get<bool>(SettingTable.DeleteWithdrawn)) return DeletionOrderState.Revoked;
        var isCaughtUp = await swarm.QueryAsync(core => core is { IsCaughtUp: true }, stopping);
        var listing = await listings.FindAsync(model, stopping);
        var isSpared = listing.State != ListingState.WithdrawnByFounder
            || store.Pins.List().Contains(model)
            || store.Offers.List().Any(offer => offer.Entry.ModelId == model)
            || store.Models.ListFolders(model).Any(folder => folder.InPlace);
        if (isSpared) return DeletionOrderState.Revoked;
        return isCaughtUp ? DeletionOrderState.InForce : DeletionOrderState.Undecided;
    }
}
