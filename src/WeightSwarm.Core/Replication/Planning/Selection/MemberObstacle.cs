using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>The reasons why a member provides no copy, in the order in which they are reported.</summary>
public enum ObstacleKind
{
    /// <summary>The disk that has its copy, or could take one, is unavailable.</summary>
    DiskMissing,

    /// <summary>Its copy has failed an audit by this node.</summary>
    FailedAudit,

    /// <summary>The member is paused or at its monthly cap.</summary>
    Paused,

    /// <summary>The member has stopped answering audits, or its copy has yet to pass its first.</summary>
    Unchecked,

    /// <summary>The network requires an approval, and the member has none.</summary>
    Unapproved,

    /// <summary>There is no evidence of its location.</summary>
    Unconfirmed,

    /// <summary>Its address range has too many members.</summary>
    OverLimit,

    /// <summary>The member cannot connect to any holder.</summary>
    NoPath,

    /// <summary>The member donates no space.</summary>
    NoDonation,

    /// <summary>The member advertises too little free space.</summary>
    Full,

    /// <summary>The member says that it accepts nothing new.</summary>
    Closed,

    /// <summary>The member is offline, within the grace period.</summary>
    Offline,

    /// <summary>The member shares a failure domain with another copy.</summary>
    SharedLocation,

    /// <summary>No public address shows where the member is.</summary>
    Unlocated,

    /// <summary>A rule of its owner declines the model.</summary>
    Declines,

    /// <summary>The member is handing all its copies over.</summary>
    Draining,

    /// <summary>The member is handing over its copy of the model, or a part of it.</summary>
    HandingOver,

    /// <summary>The founder or this node's owner has blocked the member.</summary>
    Blocked,

    /// <summary>The member has been offline for longer than the grace period.</summary>
    Gone,

    /// <summary>The node is no longer a member: it has left, or its record has expired.</summary>
    Left,
}

/// <summary>The reason why one member provides no copy.</summary>
/// <param name="Node">The member.</param>
/// <param name="Kind">The reason.</param>
/// <param name="Neighbour">The member whose location it shares, if that is the reason.</param>
/// <param name="Rule">The rule by which it declines the model, if that is the reason.</param>
public readonly record struct MemberObstacle(
    NodeView Node, ObstacleKind Kind, NodeView? Neighbour = null, string Rule = "")
{
    /// <summary>Whether an approval removes the obstacle.</summary>
    public bool NeedsApproval => Kind is ObstacleKind.Unapproved or ObstacleKind.Unconfirmed or ObstacleKind.OverLimit;

    /// <summary>Returns the obstacle that applies whatever the model; null if there is none.</summary>
    public static MemberObstacle? FromMember(SwarmView view, NodeView node, Instant now)
    {
        var absentMs = node.Id == view.Self ? 0 : node.GetAbsentMs(now);
        ObstacleKind? kind = node.Standing switch
        {
            MemberStanding.Blocked or MemberStanding.BlockedHere => ObstacleKind.Blocked,
            _ when absentMs > view.Policy.Timings.GraceMs => ObstacleKind.Gone,
            MemberStanding.Unapproved => ObstacleKind.Unapproved,
            MemberStanding.Unconfirmed => ObstacleKind.Unconfirmed,
            MemberStanding.OverLimit => ObstacleKind.OverLimit,
            _ when absentMs > 0 || node.IsPaused || node.Silence is not null => FromAbsence(node).Kind,
            _ when node.Draining => ObstacleKind.Draining,
            _ => null,
        };
        return kind is { } found ? new MemberObstacle(node, found) : null;
    }

    /// <summary>Returns why a member is away. A pause or a silence outlasts a night, so it comes first.</summary>
    public static MemberObstacle FromAbsence(NodeView node) => new(
        node,
        node.IsPaused ? ObstacleKind.Paused : node.Silence is null ? ObstacleKind.Offline : ObstacleKind.Unchecked);

    /// <summary>Returns why a member adds no location to those of other members; null if it adds one.</summary>
    public static MemberObstacle? FromLocation(SwarmView view, NodeView node, IReadOnlyList<NodeView> others)
    {
        if (view.Policy.Domains != FailureDomainRule.Subnet || others.Count == 0) return null;
        if (node.IsUnlocated) return new MemberObstacle(node, ObstacleKind.Unlocated);
        var own = FailureDomains.FromNode(node);
        var neighbour = others.FirstOrDefault(other => FailureDomains.FromNode(other).Any(own.Contains));
        return neighbour is null ? null : new MemberObstacle(node, ObstacleKind.SharedLocation, neighbour);
    }
}
