using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Decides which trash need not wait until it expires.</summary>
public static class TrashPolicy
{
    /// <summary>
    /// Whether the owner has asked for a trashed slice's space, so that it goes as soon as other copies justify that.
    /// </summary>
    public static bool IsWantedBack(ReleaseReason reason, ListingState listing, Donation donation, bool isDraining) =>
        isDraining || donation.Returning || reason == ReleaseReason.Shrink
        // Leaving the network ends a drain.
        || (reason, listing) is (ReleaseReason.Drain, ListingState.Local);
}
