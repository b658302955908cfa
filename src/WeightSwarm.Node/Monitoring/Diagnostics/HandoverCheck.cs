using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Names the other nodes that are handing copies over. That is a note, because nothing has failed.</summary>
internal static class HandoverCheck
{
    /// <summary>Lists the members that are handing over some of their copy of a model.</summary>
    public static IEnumerable<MemberObstacle> ListHandovers(SwarmView view, ModelView model)
    {
        foreach (var holder in model.Holders)
            if (!holder.Verified.IsEmpty && view.FindMember(holder.Node) is { } node
                && (node.Draining || !holder.Releasing.IsEmpty))
                yield return new MemberObstacle(node, ObstacleKind.HandingOver);
    }

    /// <summary>Creates the note; null if no other node is handing copies over.</summary>
    public static Diagnostic? CreateNote(PeerReachability reach, ModelVerdictEvaluator verdicts)
    {
        var view = reach.View;
        IEnumerable<MemberObstacle> ListOthers(ModelView model) =>
            ListHandovers(view, model).Where(each => each.Node.Id != view.Self);
        var models = view.Models.RemoveAll(model => !ListOthers(model).Any());
        if (models.IsEmpty) return null;

        List<MemberObstacle> handovers = [.. models.SelectMany(ListOthers).DistinctBy(each => each.Node.Id)];
        var mayHaveDeadline = models.SelectMany(model => model.Holders)
            .Any(holder => holder.Node != view.Self && holder.MayHaveDeadline);
        var text = $"{ObstacleFormatter.Describe(view, handovers)}. " + (mayHaveDeadline
            ? "A deadline may delete them before other nodes have them"
            : "Nothing is deleted before other nodes have proved their copies");
        var kind = DiagnosticKinds.Handover;
        if (ObstacleFormatter.FindBriefName([.. handovers.Select(each => each.Node)]) is { } name)
            kind = kind with { Brief = $"{name} is handing copies over" };

        var scarce = ModelHealthReport.Enumerate(reach.WithView(view with { Models = models }))
            .FirstOrDefault(health => health.Expected < health.Needed);
        var verdict = scarce is null ? null : verdicts.Decide(view.Find(scarce.Entry.ModelId)!, scarce);
        return verdict is not { Remedies.Choices.IsEmpty: false } ? new(kind, "", text, "No action is needed")
            : new(kind, "", $"{text}. {scarce!.Entry.Model} needs another copy", verdict.Remedies);
    }
}
