using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>What the gossip of a node works with.</summary>
/// <param name="Self">The node.</param>
/// <param name="Records">Every live record; what peers bring is put into it.</param>
/// <param name="Outbox">Takes what is to be sent, dialled and closed.</param>
/// <param name="Random">Of all choices that need not be secret.</param>
/// <param name="Secret">32 bytes that nobody else knows.</param>
/// <param name="Members">Answers questions about the nodes of the network.</param>
/// <param name="Liveness">Is told who was heard.</param>
/// <param name="Clocks">Is told what time peers have.</param>
/// <param name="Patience">How long a peer may be silent.</param>
internal sealed record GossipParts(
    NodeId Self, RecordSet Records, Outbox Outbox, SplitMix64 Random, ReadOnlyMemory<byte> Secret, IMembers Members,
    LivenessState Liveness, ClockWatch Clocks, Patience Patience)
{
    /// <summary>All peers run in this process: fingerprints need not resist them.</summary>
    public bool TrustsPeers { get; init; }

    /// <summary>Who subscribes to what; null where there are no buckets.</summary>
    public BucketBook? Buckets { get; init; }
}
