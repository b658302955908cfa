using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Compares the size of the network with its target. Too few nodes are a note, because nothing has failed. They become
/// a problem when a copy fails or leaves, because no node can replace it.
/// </summary>
internal static class SmallNetworkCheck
{
    /// <summary>Creates the note about a network in which no node could take another copy.</summary>
    public static Diagnostic CreateNote(PeerReachability reach, AdviceContext context)
    {
        var view = reach.View;
        var (target, storing) = (view.Policy.Copies, NetworkDiagnostics.CountStoring(view, reach.Now));
        var obstacles = NetworkDiagnostics.ListObstacles(view, reach.Now);
        var remedies = new ObstacleRemedies(reach, context).Suggest(obstacles, lacksTaker: true);
        if (!reach.Others.Any())
        {
            var closedPorts = context.PortAdvice.Length == 0 ? ""
                : $". If someone has already used an invite, their node cannot reach this one. {context.PortAdvice}";
            return Note(
                "there are too few nodes so far",
                $"This node is alone in its network, so its models have no other copy{closedPorts}");
        }
        if (storing == target)
            return Note(
                $"{(target == 2 ? "a third" : "one more")} node could replace a lost copy",
                $"The nodes can hold the {Plural.Format(target, "copy", "copies")} of each model, but if one " +
                "leaves, no other can take over");

        var text = $"Each model should have {Plural.Format(target, "copy", "copies")}, and so far the nodes can " +
            $"hold {storing}";
        if (obstacles.Count > 0) text += $", because {ObstacleFormatter.Describe(view, obstacles)}";
        // A model with one copy has a next step of its own.
        if (view.Models.IsEmpty || storing < 2) return Note("there are too few nodes so far", text);
        return Note("get more copies", text) with { IsNextStep = true };

        Diagnostic Note(string brief, string note) =>
            new(DiagnosticKinds.NoSpareNode with { Severity = Severity.Note, Brief = brief }, "", note, remedies);
    }

    /// <summary>Lists the other nodes whose copies have failed or left. This node reports its own elsewhere.</summary>
    public static List<MemberObstacle> ListLosses(PeerReachability reach, IReadOnlyList<MemberObstacle> departed) =>
    [
        .. reach.View.Models.SelectMany(new AlertEvaluator(reach).ListFailedCopies).Concat(departed)
            .Where(loss => loss.Node.Id != reach.View.Self).DistinctBy(loss => loss.Node.Id),
    ];

    /// <summary>Creates the problem that names the nodes of <see cref="ListLosses"/>.</summary>
    public static Diagnostic CreateLossProblem(
        PeerReachability reach, AdviceContext context, IReadOnlyList<MemberObstacle> losses)
    {
        var alerts = new AlertEvaluator(reach);
        // After a weekend off, a member that is only asleep may seem to be past its grace period.
        var isUnsure = !reach.Connectivity.HasPeers && !reach.Others.All(alerts.IsOverdue);
        var text = "Copies are missing that no other node can replace, " +
            $"because {ObstacleFormatter.Describe(reach.View, losses)}";
        var kind = DiagnosticKinds.NoSpareNode;
        if (ObstacleFormatter.FindBriefName([.. losses.Select(loss => loss.Node)]) is { } name)
            kind = kind with { Brief = $"the copies on {name} are missing" };
        return new Diagnostic(kind, "", text, SuggestRemedy(reach, context, losses))
            .WithState(isUnsure ? AlertState.Deferred : alerts.Lasting);
    }

    /// <summary>Tells the founder that a lowered target leaves donated space unused; null if it does not.</summary>
    public static Diagnostic? CheckTarget(SwarmView view, Instant now)
    {
        var (target, usual) = (view.Policy.Copies, ReplicationPolicy.Default.Copies);
        if (target >= usual) return null;
        var nodes = NetworkDiagnostics.ListStoringNodes(view, now);
        var possible = Math.Min(usual, NetworkDiagnostics.CountIndependent(view, nodes));
        var bytesPerCopy = view.Models.Where(model => model.Entry.Copies == 0).Sum(model => model.Entry.Bytes);
        var hasSpace = bytesPerCopy > 0
            && nodes.Sum(node => (double)node.FreeBytes) >= (double)bytesPerCopy * (possible - target);
        if (possible <= target || !hasSpace) return null;
        var raise = new RemedyAction(
            RemedyActionKind.SetTarget, $"network set --copies {possible}", "Set the target");
        return new Diagnostic(
            DiagnosticKinds.TargetLow, "",
            $"The target is {Plural.Format(target, "copy", "copies")} of each model, but the nodes could now hold " +
            $"{possible}",
            raise.Suggest(command => $"To use their free space, raise the target: {command}"));
    }

    /// <summary>Offers to accept too few nodes, unless a copy has failed or a member only awaits approval.</summary>
    public static RemedyList AddAcknowledgement(RemedyList remedies, PeerReachability reach)
    {
        var single = new RemedyAction(
            RemedyActionKind.AcceptSingleCopy, "acknowledge single-copy", "Use this machine on its own");
        if (remedies.Offers(RemedyActionKind.AcceptFewCopies)) return remedies;
        if (!reach.Others.Any())
            return remedies.Or(single.Suggest(
                command => $"Or, to use this machine on its own: {command}", "A model is then lost if its disk fails"));
        var awaitsApproval = remedies.Offers(RemedyActionKind.Approve);
        var hasFailedCopy = reach.View.Models.Any(new AlertEvaluator(reach).HasFailedCopy);
        if (awaitsApproval || hasFailedCopy || NetworkDiagnostics.HasSpareNode(reach.View, reach.Now)) return remedies;
        var few = new RemedyAction(RemedyActionKind.AcceptFewCopies, "acknowledge few-copies", "Accept these copies");
        return remedies.Or(few.Suggest(
            command => $"Or, to accept the copies that the nodes can hold: {command}",
            "The loss of a copy is still reported"));
    }

    private static RemedyList SuggestRemedy(
        PeerReachability reach, AdviceContext context, IReadOnlyList<MemberObstacle> losses)
    {
        // The cause may be this node's own connection. Problems with one remedy are shown as one.
        var isOnlyOffline = losses.All(loss => loss.Kind == ObstacleKind.Offline);
        if (isOnlyOffline && new AlertEvaluator(reach).CheckIsolation() != AlertState.None)
            return NetworkDiagnostics.CreateIsolated(reach, context.PortAdvice).Remedies;
        var advice = new ObstacleRemedies(reach, context);
        var remedies = advice.Suggest(losses, lacksTaker: false);
        if (remedies.Choices.IsEmpty)
            remedies = advice.Suggest(NetworkDiagnostics.ListObstacles(reach.View, reach.Now), lacksTaker: true);
        return AddAcknowledgement(remedies, reach);
    }
}
