using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// The dependencies of a node's gossip. <c>Secret</c> is 32 private random bytes; <c>Random</c> is for choices that
/// need not be secret. <c>Timeout</c> applies to silent peers.
/// </summary>
internal sealed record GossipDependencies(
    NodeId Self, GossipRecordSet Records, CoreOutputCollector Outbox, SplitMix64 Random, ReadOnlyMemory<byte> Secret,
    IMembershipQueries Members, LivenessState Liveness, ClockMonitor Clocks, PeerSilenceTimeout Timeout)
{
    /// <inheritdoc cref="Swarm.SwarmCoreDependencies.TrustsPeers"/>
    public bool TrustsPeers { get; init; }

    /// <summary>Subscriptions to catalogue shards; null if sharding is not used.</summary>
    public CatalogueShardSubscriberTracker? Buckets { get; init; }
}
