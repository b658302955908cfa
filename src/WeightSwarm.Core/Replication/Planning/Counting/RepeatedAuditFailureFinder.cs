using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Finds the nodes that have two or more replicas marked as failed by this node's audits. Their other data may be bad
/// too, so they are treated like new nodes (<see cref="UntrustedNodeReplicaLimit"/>). A replica stays marked until it
/// passes again, or until long after its node stops advertising it. <para>Ideally their replicas would count half, but
/// the planner counts in integers. A slice's only replica still counts, so one bad disk does not trigger mass repairs.
/// With a target of 3 to 5, only one replica on these nodes counts if others could take over.</para>
/// </summary>
internal static class RepeatedAuditFailureFinder
{
    private const int FailedSlices = 2;

    public static ImmutableSortedSet<NodeId> Find(ImmutableSortedDictionary<ReplicaKey, long> failed)
    {
        if (failed.Count < FailedSlices) return [];
        return
        [
            .. failed.Keys.GroupBy(copy => copy.Holder).Where(copies => copies.Count() >= FailedSlices)
                .Select(copies => copies.Key),
        ];
    }
}
