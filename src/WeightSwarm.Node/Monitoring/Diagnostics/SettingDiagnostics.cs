using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports a configuration that the daemon rejected on its last reload.</summary>
public sealed class SettingDiagnostics(LiveSettings settings) : IDiagnosticSource
{
    /// <summary>
    /// Summarises all configuration errors in one diagnostic, or none if there are no errors.
    /// <paramref name="outcome"/> is the consequence, as a clause that follows "so".
    /// </summary>
    public static IEnumerable<Diagnostic> FromFaults(IReadOnlyList<SettingError> faults, string outcome)
    {
        if (faults.Count == 0) yield break;
        var more = faults.Count == 1 ? "" : FormattableString.Invariant($", and {faults.Count - 1} more");
        yield return new Diagnostic(
            DiagnosticKinds.ConfigurationRefused, "", $"The configuration has errors, so {outcome}: {faults[0]}{more}",
            "List all errors with `weightswarm config check`, and correct them");
    }

    IEnumerable<Diagnostic> IDiagnosticSource.Check(DiagnosticSnapshot? snapshot) =>
        FromFaults(settings.ReloadErrors, "the daemon is still using the previous settings")
            .Select(found => found with { Remedy = $"{found.Remedy}. Then run `weightswarm config reload`" });
}
