using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>The order in which slices get free space and fetch slots, lowest first. All nodes agree on it.</summary>
/// <param name="Urgency">The first criterion.</param>
/// <param name="Replicas">The second: <see cref="ModelView.GetSpacePriority"/>.</param>
/// <param name="IsAddition">Whether the model was catalogued recently, which only breaks ties.</param>
internal readonly record struct RepairPriority(RepairUrgency Urgency, (int Level, int Copies) Replicas, bool IsAddition)
    : IComparable<RepairPriority>
{
    public static RepairPriority Compute(
        PlannerNodeTable nodes, ModelView model, SliceReplicaTally tally, RepairUrgency urgency)
    {
        var (policy, isAddition) = (nodes.View.Policy, nodes.IsAddition(model));
        // A stolen key must not be able to make its models urgent by giving them a high target.
        if (isAddition && urgency == RepairUrgency.FewCopies && tally.Counts.Reliable > 2)
            urgency = ReplicaDeficitCalculator.GetClass(policy.Copies, tally.Counts.Reliable);
        return new RepairPriority(urgency, model.GetSpacePriority(tally.Copies, policy), isAddition);
    }

    public int CompareTo(RepairPriority other) =>
        (Urgency, Replicas, IsAddition).CompareTo((other.Urgency, other.Replicas, other.IsAddition));
}
