using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Finds the nodes that failed this node's audits for at least two model slices. Their other data may be bad too, so
/// only a limited number of their replicas and announced fetches count, as for new, untrusted nodes
/// (<see cref="ModelReplicaCounter"/>). The limit is lifted when fewer than two failures remain. A failure ends when it
/// is cleared, or long after the node stops advertising the slice. <para> Counting each replica as half would be
/// fairer, but the planner works with whole replicas, and the limit has a similar effect. If such a node has a slice's
/// only replica, it still counts, so one bad disk does not trigger mass repairs. With a target of 3 to 5 replicas, only
/// one of two such replicas counts if other nodes could take over. </para>
/// </summary>
internal static class RepeatedAuditFailureFinder
{
    private const int FailedSlices = 2;

    /// <summary>Returns the nodes that failed audits for two or more model slices. Input is in node order.</summary>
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
