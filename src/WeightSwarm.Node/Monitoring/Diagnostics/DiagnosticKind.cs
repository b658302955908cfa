namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>A kind of problem, as listed in the manual.</summary>
/// <param name="Name">A stable kebab-case name that programs compare.</param>
/// <param name="Severity">The severity.</param>
/// <param name="Brief">A summary of at most 40 characters that can continue a sentence.</param>
/// <param name="Meaning">The description for the manual.</param>
/// <param name="Remedy">How to fix the problem, with commands in backticks.</param>
public sealed record DiagnosticKind(string Name, Severity Severity, string Brief, string Meaning, string Remedy)
{
    /// <summary>
    /// Whether the problem also appears in the <c>warnings</c> of <c>status --json</c>. Programs may raise alerts from
    /// that list, so it contains only failures on this machine.
    /// </summary>
    public bool IsWarning { get; init; }
}
