using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// The data stored in one transaction when a node creates, joins or leaves a network. A null network means none.
/// </summary>
internal sealed record NetworkMembershipChange(NetworkId? Network)
{
    /// <summary>The first peers to dial.</summary>
    public IReadOnlyList<InviteBootstrapPeer> Peers { get; init; } = [];
    /// <summary>The signed network rules and catalogue entries of a newly created network.</summary>
    public IReadOnlyList<Record> Records { get; init; } = [];
    public IReadOnlyList<PendingCatalogueSubmission> Offers { get; init; } = [];
    /// <summary>Per-model restrictions on submitting local models to a catalogue. Replaces the stored set.</summary>
    public IReadOnlyDictionary<Hash256, CatalogueSubmissionRestriction> Restrictions { get; init; } =
        ImmutableDictionary<Hash256, CatalogueSubmissionRestriction>.Empty;
}
