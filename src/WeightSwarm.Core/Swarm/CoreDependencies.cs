using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>The services and settings needed to create a <see cref="SwarmCore"/>.</summary>
/// <param name="Network">The network id.</param>
/// <param name="Signer">The node's key.</param>
/// <param name="Verifier">Verifies the signatures of all records.</param>
/// <param name="Sequence">Source of sequence numbers for the node's own records.</param>
/// <param name="Seed">Seed for all random choices that need not be secret.</param>
/// <param name="Secret">32 secret bytes, new for each run, from which the reconciliation salts are derived.</param>
public sealed record CoreDependencies(
    NetworkId Network, ISigner Signer, ISignatureVerifier Verifier, ISequenceNumberSource Sequence, ulong Seed,
    ReadOnlyMemory<byte> Secret)
{
    /// <summary>
    /// Cache of records already parsed and verified by other nodes in this process, or null if there is none.
    /// </summary>
    public IVerifiedRecordCache? Known { get; init; }

    /// <summary>
    /// Whether all peers are trusted and run in this process, as in a simulation. Reconciliation then uses sums as
    /// fingerprints, which an attacker could forge. Must be the same on all peers.
    /// </summary>
    public bool TrustsPeers { get; init; }

    /// <summary>
    /// The network size at which the catalogue is split into shards (buckets). Must be the same on all nodes.
    /// </summary>
    public CatalogueShardingRules Buckets { get; init; } = CatalogueShardingRules.Default;
}
