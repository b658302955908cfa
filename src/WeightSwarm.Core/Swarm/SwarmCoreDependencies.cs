using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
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
    /// <summary>A cache that lets simulated nodes in one process verify each record only once; null for none.</summary>
    public IVerifiedRecordCache? Known { get; init; }

    /// <summary>
    /// Whether all peers run in this process, as in a simulation. Reconciliation then fingerprints records by summing
    /// their ids, which is fast but forgeable. Must be the same on all peers.
    /// </summary>
    public bool TrustsPeers { get; init; }

    /// <summary>By model and slice, the Unix times since which earlier runs found local replicas surplus.</summary>
    public IEnumerable<KeyValuePair<Hash256, ImmutableSortedDictionary<int, long>>> SurplusTimers { get; init; } = [];

    /// <summary>The last <see cref="CoreOutput.SaveTimesRequest"/> of an earlier run.</summary>
    public IEnumerable<SavedTime> Times { get; init; } = [];

    /// <inheritdoc cref="PeerSilenceTimeout.ToleratedDelayMs"/>
    public long ToleratedDelayMs { get; init; }
}
