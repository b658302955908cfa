namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Formats severities for machine-readable output.</summary>
internal static class SeverityText
{
    /// <summary>Returns "danger", "attention" or "note".</summary>
    public static string Format(Severity severity) => severity switch
    {
        Severity.Danger => "danger",
        Severity.Attention => "attention",
        _ => "note",
    };
}
