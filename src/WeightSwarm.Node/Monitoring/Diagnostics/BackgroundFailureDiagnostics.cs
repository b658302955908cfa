using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports background work that has failed and is being retried.</summary>
internal sealed class BackgroundFailureDiagnostics(BackgroundFailureHandler failures) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) => failures.List().Select(Describe);

    private static Diagnostic Describe(BackgroundFailure failure) => new(
        DiagnosticKinds.TaskFailing, failure.Work,
        $"{failure.Work} has failed {Plural.Format(failure.Count, "time")}: {failure.Message.TrimEnd('.')}",
        failure.Kind == BackgroundErrorKind.Bug
            ? "The node retries by itself. This is a bug: please report it with the stack trace in the daemon's log"
            : "The node retries by itself. If the error persists, fix its cause");
}
