using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>A model's state, why it lacks copies, and what to do. Reports only display it.</summary>
/// <param name="Condition">The state.</param>
/// <param name="Obstacle">A clause that names the members and what stops each; empty if there are none.</param>
/// <param name="Remedies">The ways to get another copy; none if a member can simply make one.</param>
/// <param name="Failure">The reason why no node takes a missing copy; null if one may.</param>
/// <param name="HasSpareNode">Whether a member could take one more copy.</param>
public sealed record ModelVerdict(
    ModelCondition Condition, string Obstacle, RemedyList Remedies, PlacementFailure? Failure, bool HasSpareNode)
{
    /// <summary>Whether a member could make a missing copy if it had more space.</summary>
    internal bool LacksSpace { get; init; }

    /// <summary>Decides the state from the risk of the weights and the numbers of copies.</summary>
    public static ModelCondition Classify(
        ModelLossRisk? risk, (long Counted, long Online, long Leaving, long Target) copies, bool isDiskMissing,
        bool hasDeadline)
    {
        var isShort = copies.Counted - copies.Leaving < copies.Target;
        if (risk == ModelLossRisk.Lost) return ModelCondition.Lost;
        if (risk == ModelLossRisk.Checking) return ModelCondition.Checking;
        if (risk == ModelLossRisk.Arriving) return ModelCondition.Arriving;
        if (isDiskMissing) return ModelCondition.DiskMissing;
        if (copies.Counted == 0) return ModelCondition.Uncounted;
        if (copies.Online == 0) return ModelCondition.Offline;
        if (isShort && copies.Leaving > 0 && hasDeadline) return ModelCondition.Leaving;
        if (copies is { Counted: 1, Target: > 1 }) return ModelCondition.LastCopy;
        if (copies is { Online: 1, Counted: > 1 } && risk == ModelLossRisk.Critical) return ModelCondition.OneOnline;
        return isShort ? ModelCondition.BelowTarget : ModelCondition.AtTarget;
    }
}
