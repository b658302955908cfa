using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>The dependencies of a node's gossip.</summary>
/// <param name="Self">This node's id.</param>
/// <param name="Records">The live records, to which received records are added.</param>
/// <param name="Outbox">Collects frames to send and streams to open or close.</param>
/// <param name="Random">Randomness for choices that need not be secret.</param>
/// <param name="Secret">32 private random bytes.</param>
/// <param name="Members">Membership queries.</param>
/// <param name="Liveness">Records which nodes were heard from.</param>
/// <param name="Clocks">Records the peers' clocks.</param>
/// <param name="Timeout">The timeout for silent peers.</param>
internal sealed record GossipDependencies(
    NodeId Self, RecordSet Records, CoreOutbox Outbox, SplitMix64 Random, ReadOnlyMemory<byte> Secret,
    IMembershipQueries Members, LivenessState Liveness, ClockMonitor Clocks, SilenceTimeout Timeout)
{
    /// <summary>
    /// Whether all peers run in this process, so that reconciliation fingerprints need not be cryptographically secure.
    /// </summary>
    public bool TrustsPeers { get; init; }

    /// <summary>Subscriptions to catalogue shards (buckets); null if sharding is not used.</summary>
    public BucketSubscriptionTracker? Buckets { get; init; }
}
