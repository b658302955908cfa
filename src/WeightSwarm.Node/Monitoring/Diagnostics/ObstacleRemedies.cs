using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Suggests how members could provide more copies, or an invite if none of them could.</summary>
internal sealed class ObstacleRemedies(PeerReachability reach, AdviceContext context)
{
    private readonly Lazy<Diagnostic?> _sharedSubnet =
        new(() => SharedSubnetCheck.Check(reach.View, reach.Now, context.IsFounder));

    public static RemedyAction ShowMembers { get; } =
        new(RemedyActionKind.ShowMembers, "network members", "Show the nodes");

    /// <summary><paramref name="lacksTaker"/> is whether no member can take a copy as things are.</summary>
    public RemedyList Suggest(IReadOnlyList<MemberObstacle> obstacles, bool lacksTaker)
    {
        var remedies = SuggestApproval([.. obstacles.Where(each => each.NeedsApproval).Select(each => each.Node)]);
        // Members that lack a path need it before anything else can help.
        if (obstacles.Any(each => each.Kind == ObstacleKind.NoPath))
            return remedies.Or(UnreachableHolderDiagnostics.GetRemedy(reach, context.PortAdvice));
        // Nobody is asked for more space while withdrawn models use what they have given.
        var byWithdrawn = obstacles.ToLookup(ObstacleFormatter.IsFullOfWithdrawn);
        remedies = remedies.Or(SuggestDeletingWithdrawn(reach.View, byWithdrawn[true].Select(each => each.Node)));
        foreach (var own in byWithdrawn[false].Where(each => each.Node.Id == reach.View.Self))
            remedies = remedies.Or(SuggestHere(own.Kind));
        var others = byWithdrawn[false].Where(each => each.Node.Id != reach.View.Self);
        foreach (var reason in others.GroupBy(each => each.Kind, each => each.Node).OrderBy(reason => reason.Key))
            remedies = remedies.Or(SuggestAsking(reason.Key, [.. reason]));
        var sharesLocation = obstacles.Any(each => each.Kind is ObstacleKind.SharedLocation or ObstacleKind.Unlocated);
        if (sharesLocation && _sharedSubnet.Value is { } subnet) remedies = remedies.Or(subnet.Remedies);
        if (!lacksTaker || !remedies.Choices.IsEmpty) return remedies;
        return RemedyAction.Invite.Suggest(
            command => $"Invite someone at another location: {command}", "Send it to someone at another location");
    }

    public RemedyList SuggestApproval(List<NodeView> waiting)
    {
        if (waiting.Count == 0) return RemedyList.None;
        // Nobody should approve a member that the problem has not named.
        var named = waiting.Take(ObstacleFormatter.MaxNamed).ToList();
        var approve = new RemedyAction(
            RemedyActionKind.Approve, $"network approve {string.Join(' ', named.Select(node => node.Id.ShortId))}",
            $"Approve {ObstacleFormatter.FormatLabel(named)}")
        {
            Subjects = [.. named.Select(node => $"{node.Id}")],
        };
        if (!context.CanCurate) return $"Ask the network's founder to run \"{approve.Command}\"";
        var names = ObstacleFormatter.FormatNames(reach.View, named);
        return approve.Suggest(
                command => $"If you know who runs {names}, give your approval: {command}",
                "Only if you know the owner, because the network then relies on these copies")
            .Or(ShowMembers.Suggest(command => $"To check first, list the nodes: {command}"));
    }

    public static RemedyList SuggestDeletingWithdrawn(SwarmView view, IEnumerable<NodeView> nodes)
    {
        var bySelf = nodes.OrderByDescending(node => node.WithdrawnBytes).ToLookup(node => node.Id == view.Self);
        var here = bySelf.Contains(true) ? RiskyRemedy.DeleteWithdrawn() : RemedyList.None;
        return !bySelf.Contains(false) ? here
            : here.Or(RiskyRemedy.DeleteWithdrawn(ObstacleFormatter.FormatNames(view, [.. bySelf[false]])));
    }

    private static RemedyList SuggestHere(ObstacleKind kind) => kind switch
    {
        ObstacleKind.DiskMissing => RemedyList.FromString("Reconnect this node's disk"),
        ObstacleKind.NoDonation => NetworkDiagnostics.DonateRemedy,
        ObstacleKind.Full => RemedyAction.DonateMore.Suggest(command => $"Donate more space: {command}"),
        ObstacleKind.Paused => RemedyList.FromString("End this node's pause; `weightswarm status` shows how"),
        _ => RemedyList.None,
    };

    // A member that declines, drains, is blocked or is long gone is not expected to help.
    private RemedyList SuggestAsking(ObstacleKind kind, List<NodeView> nodes)
    {
        var request = kind switch
        {
            ObstacleKind.DiskMissing => "reconnect the disk",
            ObstacleKind.FailedAudit => "check the disk with \"weightswarm verify\"",
            ObstacleKind.NoDonation => "donate some space",
            ObstacleKind.Full => "donate more space",
            ObstacleKind.Paused => "end the pause",
            ObstacleKind.Unchecked => "look for the cause with \"weightswarm doctor\"",
            ObstacleKind.Closed => "accept copies again",
            ObstacleKind.Offline => "switch the machine on",
            _ => null,
        };
        if (request is null) return RemedyList.None;
        return $"Ask whoever runs {ObstacleFormatter.FormatNames(reach.View, nodes)} to {request}";
    }
}
