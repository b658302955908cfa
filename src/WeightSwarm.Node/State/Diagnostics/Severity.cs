namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>The severity of a diagnostic. Higher values are more severe.</summary>
public enum Severity
{
    /// <summary>For information; no action is needed.</summary>
    Note,
    /// <summary>The node works at reduced capacity until its owner acts.</summary>
    Attention,
    /// <summary>Replicas are at risk until the owner acts.</summary>
    Danger,
}

/// <summary>Formats severities for machine-readable output.</summary>
public static class SeverityText
{
    /// <summary>Returns a severity's name, as scripts see it.</summary>
    public static string Format(Severity severity) => severity switch
    {
        Severity.Danger => "danger",
        Severity.Attention => "attention",
        _ => "note",
    };
}
