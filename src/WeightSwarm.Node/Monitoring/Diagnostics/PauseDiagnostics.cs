using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports why the node is paused, and whether other nodes are waiting for its copies.</summary>
internal sealed class PauseDiagnostics(WorkPauseGate gate) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        var reasons = gate.Reasons;
        if (reasons.Count == 0) return [];
        var effect = snapshot?.Reach is { } reach ? DescribeAwaited(reach, snapshot) : "";
        return reasons.Select(reason => new Diagnostic(
            DiagnosticKinds.Paused, reason.Name, $"Paused {reason.Description}{effect}", SuggestRemedy(reason)));
    }

    private static string DescribeAwaited(PeerReachability reach, DiagnosticSnapshot snapshot)
    {
        var models = reach.Others.Any() ? reach.View.CountLastOnlineCopies(snapshot.Held) : 0;
        return models == 0 ? "" : ". Other nodes are waiting for this node's " +
            $"{(models == 1 ? "copy" : "copies")} of {Plural.Format(models, "model")}, which no other node serves";
    }

    private static RemedyList SuggestRemedy(PauseReason reason)
    {
        RemedyAction? action = reason.Name switch
        {
            ManualPauseCondition.Name => new(RemedyActionKind.Resume, "resume", "Resume now"),
            MonthlyCapPauseCondition.Name => new(RemedyActionKind.ShowLimits, "limits", "Change the limits"),
            _ => null,
        };
        return action?.Suggest(_ => reason.Remedy) ?? RemedyList.FromString(reason.Remedy);
    }
}
