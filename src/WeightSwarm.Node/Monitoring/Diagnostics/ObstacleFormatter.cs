using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Names the members that provide no copy, and what stops each.</summary>
public static class ObstacleFormatter
{
    /// <summary>The most members that are named for one reason.</summary>
    internal const int MaxNamed = 3;

    private const int MaxReasons = 4;

    // A brief has at most 40 characters.
    private const int MaxNameInBrief = 14;

    /// <summary>Returns a clause such as "ben (ID) awaits approval; cat (ID) is offline"; empty for none.</summary>
    public static string Describe(SwarmView view, IReadOnlyList<MemberObstacle> obstacles)
    {
        var reasons = obstacles.GroupBy(each => (each.Kind, each.Neighbour?.Id, each.Rule, HasSomeSpace(each)))
            .OrderBy(reason => reason.Key.Kind).ToList();
        var clauses = reasons.Take(MaxReasons).Select(reason =>
            $"{FormatNames(view, [.. reason.Select(each => each.Node)])} " +
            DescribeReason(view, reason.First(), isOne: reason.Count() == 1)).ToList();
        var rest = reasons.Skip(MaxReasons).Sum(reason => reason.Count());
        if (rest > 0) clauses.Add($"{rest} more cannot for other reasons");
        var withdrawn = obstacles.Where(IsFullOfWithdrawn).Select(each => each.Node).ToList();
        if (withdrawn.Count > 0) clauses.Add(DescribeWithdrawn(view, withdrawn));
        return string.Join("; ", clauses);
    }

    /// <summary>Returns the sentence, without a full stop, on the space that a model's next copy lacks.</summary>
    /// <param name="model">The model's name.</param>
    /// <param name="copies">Its copies so far.</param>
    /// <param name="missingBytes">The missing space, which is rounded up.</param>
    public static string DescribeShortfall(string model, long copies, long missingBytes) =>
        $"{ByteSize.FormatAtLeast(missingBytes)} more space, at a location that lacks the data, would complete " +
        $"copy {copies + 1} of {model}";

    /// <summary>Returns a clause such as "withdrawn models use 9 GB on ben (ID) and 2 GB on this node".</summary>
    internal static string DescribeWithdrawn(SwarmView view, IEnumerable<NodeView> nodes) =>
        "withdrawn models use " + SentenceFormatter.JoinWithAnd(
            [
                .. nodes.OrderByDescending(node => node.WithdrawnBytes)
                    .Select(node => $"{ByteSize.FormatCompact(node.WithdrawnBytes)} on {FormatName(view, node)}"),
            ],
            MaxNamed);

    internal static bool IsFullOfWithdrawn(MemberObstacle obstacle) =>
        obstacle is { Kind: ObstacleKind.Full, Node.WithdrawnBytes: > 0 };

    private static bool HasSomeSpace(MemberObstacle obstacle) =>
        obstacle is { Kind: ObstacleKind.Full, Node.FreeBytes: > 0 };

    internal static string FormatNames(SwarmView view, IReadOnlyList<NodeView> nodes) =>
        SentenceFormatter.JoinFirst([.. nodes.Take(MaxNamed).Select(node => FormatName(view, node))])
        + (nodes.Count > MaxNamed ? $" and {nodes.Count - MaxNamed} more" : "");

    internal static string FormatName(SwarmView view, NodeView node) => node.Id == view.Self ? "this node"
        : (node.Name.Length == 0 ? "node " : "") + NodeName.Format(node.Name, $"{node.Id}");

    /// <summary>Returns the name of the only node, if that fits in a problem's brief; otherwise null.</summary>
    internal static string? FindBriefName(IReadOnlyList<NodeView> nodes) =>
        nodes is [{ Name: { Length: > 0 and <= MaxNameInBrief } name }] ? name : null;

    /// <summary>Names members on a button, where an id is shown only for lack of a name.</summary>
    internal static string FormatLabel(IEnumerable<NodeView> nodes) =>
        SentenceFormatter.JoinFirst([.. nodes.Select(node => node.Name.Length > 0 ? node.Name : node.Id.ShortId)]);

    private static string DescribeReason(SwarmView view, MemberObstacle obstacle, bool isOne)
    {
        var (be, have, ending) = isOne ? ("is", "has", "s") : ("are", "have", "");
        return obstacle.Kind switch
        {
            ObstacleKind.DiskMissing => $"{have} a missing disk",
            ObstacleKind.FailedAudit => $"failed a check of {(isOne ? "its" : "their")} copies",
            ObstacleKind.Paused => $"{be} paused",
            ObstacleKind.Unchecked => $"{have} not answered a check of {(isOne ? "its" : "their")} copies",
            ObstacleKind.Unapproved => $"await{ending} approval",
            ObstacleKind.Unconfirmed => $"{have} an unconfirmed location",
            ObstacleKind.OverLimit => $"{be} over the limit of nodes in one location",
            ObstacleKind.NoPath => "cannot reach any copy",
            ObstacleKind.NoDonation => $"donate{ending} no space",
            ObstacleKind.Full when HasSomeSpace(obstacle) => $"{have} too little free space",
            ObstacleKind.Full => $"{be} full",
            ObstacleKind.Closed => $"accept{ending} no new copies",
            ObstacleKind.Offline => $"{be} offline",
            ObstacleKind.SharedLocation => $"share{ending} a location with {FormatName(view, obstacle.Neighbour!)}",
            ObstacleKind.Unlocated => $"{be} not known to be in another location",
            ObstacleKind.Declines => $"decline{ending} the model (by {obstacle.Rule})",
            ObstacleKind.Draining => $"{be} draining",
            ObstacleKind.HandingOver => $"{be} handing copies over",
            ObstacleKind.Blocked => $"{be} blocked",
            ObstacleKind.Left => $"{have} left the network",
            _ => $"{have} been offline for too long",
        };
    }
}
