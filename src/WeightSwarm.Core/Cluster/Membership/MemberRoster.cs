using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>Whether a member's replicas count, and if not, why. Every member remains a source of data.</summary>
public enum MemberStanding
{
    /// <summary>Its replicas count.</summary>
    Counted,

    /// <summary>There is no evidence of its location.</summary>
    Unconfirmed,

    /// <summary>The network requires an approval, and it has none.</summary>
    Unapproved,

    /// <summary>This node's owner has blocked it.</summary>
    BlockedHere,

    /// <summary>The founder has blocked it.</summary>
    Blocked,

    /// <summary>Its address range already has as many members as are admitted.</summary>
    OverLimit,
}

/// <summary>The decisions of the founder, the curators and this node's owner about members. Immutable.</summary>
public sealed record MemberRoster(Charter? Charter, MemberList Listed, ImmutableSortedSet<NodeId> BlockedHere)
{
    /// <summary>Whether the founder or this node's owner has blocked a member.</summary>
    public bool IsBlocked(NodeId node) => Listed.Blocked.Contains(node) || BlockedHere.Contains(node);

    /// <summary>Whether a member is the founder's node, a curator or approved by one, and is not blocked.</summary>
    public bool IsApproved(NodeId node) => !IsBlocked(node) && (Listed.Approved.Contains(node) || IsCurator(node));

    /// <summary>Whether a member is the founder's node or a curator.</summary>
    public bool IsCurator(NodeId node) => Charter?.FounderNode == node || Charter?.FindCurator(node) is not null;

    /// <summary>Returns a member's standing, leaving its location aside.</summary>
    public MemberStanding GetStanding(NodeId node) =>
        Listed.Blocked.Contains(node) ? MemberStanding.Blocked
        : BlockedHere.Contains(node) ? MemberStanding.BlockedHere
        : Charter is { Policy.RequiresApproval: true } && !IsApproved(node) ? MemberStanding.Unapproved
        : MemberStanding.Counted;

    /// <summary>Returns the words that follow "the node is" for a standing.</summary>
    public static string Describe(MemberStanding standing) => standing switch
    {
        MemberStanding.Unconfirmed => "in a location that other nodes have not confirmed",
        MemberStanding.Unapproved => "not approved by the founder or a curator",
        MemberStanding.BlockedHere => "blocked by this node's owner",
        MemberStanding.Blocked => "blocked by the founder",
        MemberStanding.OverLimit => "over the limit of nodes in its location",
        _ => "counted",
    };
}
