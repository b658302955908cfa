using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports why the node is paused.</summary>
internal sealed class PauseDiagnostics(WorkPauseGate gate) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        gate.Reasons.Select(reason => new Diagnostic(
            DiagnosticKinds.Paused, reason.Name, $"Paused {reason.Description}", SuggestRemedy(reason)));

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
