using System.Collections.Immutable;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Finds the nodes with at least two slices marked as failed by this node's audits. Their other slices may be bad too,
/// so their replicas and claims count like those of nodes on probation (<see cref="ModelTally"/>). This lasts until
/// fewer than two failures remain, because they were cleared or have long not been advertised. <para> Counting each
/// replica as half would be fairer, but need and failure domains work with whole replicas, and the probation limit has
/// a similar effect. A slice's only replica on such a node still counts, so one bad disk does not trigger mass repairs.
/// For N from 3 to 5, only one of two counts if other nodes could take over. </para>
/// </summary>
internal static class DiscreditedNodes
{
    private const int FailedSlices = 2;

    /// <summary>Returns the discredited nodes. The failures are ordered by holder.</summary>
    public static ImmutableSortedSet<NodeId> Find(ImmutableSortedDictionary<CopyKey, long> failed)
    {
        if (failed.Count < FailedSlices) return [];
        return
        [
            .. failed.Keys.GroupBy(copy => copy.Holder).Where(copies => copies.Count() >= FailedSlices)
                .Select(copies => copies.Key),
        ];
    }
}
