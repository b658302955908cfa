namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// A kind of problem, as listed in the manual. The name is stable and in kebab-case, because programs compare it.
/// <c>Brief</c> is a lower-case clause of at most 40 characters. The remedy puts commands in backticks.
/// </summary>
public sealed record DiagnosticKind(string Name, Severity Severity, string Brief, string Meaning, string Remedy)
{
    /// <summary>
    /// Whether the problem also appears in the <c>warnings</c> of <c>status --json</c>. Programs may raise alerts from
    /// that list, so it contains only failures on this machine.
    /// </summary>
    public bool IsWarning { get; init; }
}
