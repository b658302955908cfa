using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports why the node is paused.</summary>
internal sealed class PauseDiagnostics(WorkPauseGate gate) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        gate.Reasons.Select(reason => new Diagnostic(
            DiagnosticKinds.Paused, reason.Name, $"Paused {reason.Description}", reason.Remedy));
}
