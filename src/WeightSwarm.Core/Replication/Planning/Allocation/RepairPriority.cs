using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>The order in which replicas get free space and fetch slots, lowest first. All nodes agree on it.</summary>
/// <param name="Urgency">The first criterion.</param>
/// <param name="Replicas">The second: <see cref="ModelView.GetSpacePriority"/>.</param>
internal readonly record struct RepairPriority(RepairUrgency Urgency, (int Level, int Copies) Replicas)
    : IComparable<RepairPriority>
{
    /// <summary>The third criterion: <see cref="GetImportance"/>.</summary>
    public (bool HasOrigin, int NegatedTarget) Importance { get; init; }

    /// <summary>
    /// Breaks ties: older models first, and then the target that <see cref="Importance"/> may have capped.
    /// </summary>
    private (bool IsAddition, int NegatedTarget) TieBreak { get; init; }

    /// <summary>
    /// Returns the priority of a slice's next replica, after <paramref name="added"/> further ones. Fetches in progress
    /// count as replicas, so that the result does not change when they finish.
    /// </summary>
    public static RepairPriority Compute(
        PlannerNodeTable nodes, ModelView model, SliceReplicaTally tally, int added = 0)
    {
        var (policy, isAddition) = (nodes.View.Policy, nodes.IsAddition(model));
        // A stolen key must not be able to make its models urgent by giving them a high target.
        var target = isAddition ? Math.Min(policy.Copies, tally.Counts.Target) : tally.Counts.Target;
        var urgency = ReplicaDeficitCalculator.GetClass(target, tally.Placed.Reliable + tally.Counts.Claims + added);
        if (urgency == RepairUrgency.BelowTarget && tally.UrgencyBeforeClaims == RepairUrgency.PoorSpread)
            urgency = RepairUrgency.PoorSpread;
        return new RepairPriority(urgency, model.GetSpacePriority(tally.StayingCopies + added, policy))
        {
            Importance = GetImportance(nodes, model),
            TieBreak = (isAddition, -model.GetCataloguedTarget(policy)),
        };
    }

    /// <summary>
    /// Orders models that have equally many copies: those that have vanished from their origin first, then the higher
    /// target. A curator's key may have been stolen, so its recent targets count as the network's default here.
    /// </summary>
    public static (bool HasOrigin, int NegatedTarget) GetImportance(PlannerNodeTable nodes, ModelView model)
    {
        var policy = nodes.View.Policy;
        var isTrusted = model.IsFounderEntry || nodes.Now.UnixMs - model.ChangedMs >= nodes.Timings.CuratorSettleMs;
        return (!model.Origin.HasVanished, isTrusted ? -model.GetCataloguedTarget(policy) : -policy.Copies);
    }

    public int CompareTo(RepairPriority other) => (Urgency, Replicas, Importance, TieBreak)
        .CompareTo((other.Urgency, other.Replicas, other.Importance, other.TieBreak));
}
