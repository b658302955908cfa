namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Formats severities for machine-readable output.</summary>
internal static class TroubleWords
{
    /// <summary>Returns "danger", "attention" or "note".</summary>
    public static string Of(Gravity gravity) => gravity switch
    {
        Gravity.Danger => "danger",
        Gravity.Attention => "attention",
        _ => "note",
    };
}
