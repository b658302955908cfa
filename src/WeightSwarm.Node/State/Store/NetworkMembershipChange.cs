using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The data stored in one transaction when a node creates, joins or leaves a network. <c>Network</c> is null if the
/// node is then in no network.
/// </summary>
internal sealed record NetworkMembershipChange(NetworkId? Network)
{
    /// <summary>The bootstrap peers from the invite.</summary>
    public IReadOnlyList<InviteBootstrapPeer> Peers { get; init; } = [];
    /// <summary>The signed network rules and catalogue entries of a newly created network.</summary>
    public IReadOnlyList<Record> Records { get; init; } = [];
    public IReadOnlyList<PendingOffer> Offers { get; init; } = [];
    /// <summary>
    /// Restrictions on which of this node's models may be offered to a network's catalogue, by model id. They replace
    /// all stored restrictions.
    /// </summary>
    public IReadOnlyDictionary<Hash256, OfferRestriction> Restrictions { get; init; } =
        ImmutableDictionary<Hash256, OfferRestriction>.Empty;
    /// <summary>The local models that other nodes keep in the network being left; null if none is left.</summary>
    public IReadOnlyList<Hash256>? KeptByOthers { get; init; }
}
