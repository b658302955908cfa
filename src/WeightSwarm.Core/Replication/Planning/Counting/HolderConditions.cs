using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// The reason why a member's copy may be worth less than a whole one. If several apply, the last does.
/// </summary>
public enum HolderCondition
{
    /// <summary>There is none.</summary>
    None,

    /// <summary>The member is new or has failed audits, so its copy counts only within a limit.</summary>
    Probation,

    /// <summary>The copy has not passed its first audit, or the member has stopped answering audits.</summary>
    Unchecked,

    /// <summary>The member is paused or at its monthly cap, so it counts like one that is offline.</summary>
    Paused,
}

/// <summary>
/// Names the <see cref="HolderCondition"/> of copies and members for every report. A member whose standing keeps all
/// its copies from counting has none. Valid for one view at one time. Not thread-safe.
/// </summary>
public sealed class HolderConditions(SwarmView view, Instant now)
{
    private readonly ImmutableSortedSet<NodeId> _discredited = RepeatedAuditFailureFinder.Find(view.FailedAudits);

    private SortedSet<NodeId> WithUncheckedCopy => field ??=
        [.. view.Models.SelectMany(model => model.Holders).Where(one => one.IsUnchecked).Select(one => one.Node)];

    /// <summary>Returns the condition of one member's copy of a model.</summary>
    public HolderCondition Get(ModelSlicesOnNode holder) =>
        holder.Verified.IsEmpty ? HolderCondition.None : Get(holder.Node, holder.IsUnchecked);

    /// <summary>Returns the worst condition of a member's copies, or the one that its next copy would have.</summary>
    public HolderCondition Get(NodeId node) => Get(node, WithUncheckedCopy.Contains(node));

    private HolderCondition Get(NodeId id, bool isUnchecked) =>
        view.Nodes.GetValueOrDefault(id) is not { IsCounted: true } node ? HolderCondition.None
        : node.IsPaused ? HolderCondition.Paused
        : isUnchecked || node.Silence is not null ? HolderCondition.Unchecked
        : node.IsOnProbation(now) || _discredited.Contains(id) ? HolderCondition.Probation
        : HolderCondition.None;
}
