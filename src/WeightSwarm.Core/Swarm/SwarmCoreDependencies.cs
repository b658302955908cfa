using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// The services and settings needed to create a <see cref="SwarmCore"/>, the protocol state machine. <c>Seed</c> is
/// used for random choices that need not be secret. <c>Secret</c> is 32 secret bytes, new for each run, from which the
/// reconciliation salts are derived.
/// </summary>
public sealed record SwarmCoreDependencies(
    NetworkId Network, ISigner Signer, ISignatureVerifier Verifier, ISequenceNumberSource Sequence, ulong Seed,
    ReadOnlyMemory<byte> Secret)
{
    /// <summary>Records already parsed and verified by other nodes in this process, or null for no cache.</summary>
    public IVerifiedRecordCache? Known { get; init; }

    /// <summary>
    /// Whether all peers are trusted and run in this process, as in a simulation. Reconciliation then uses sums as
    /// fingerprints, which an attacker could forge. Must be the same on all peers.
    /// </summary>
    public bool TrustsPeers { get; init; }

    /// <summary>Network size at which the catalogue is split into shards. Must be the same on all nodes.</summary>
    public CatalogueShardingRules Buckets { get; init; } = CatalogueShardingRules.Default;
}
