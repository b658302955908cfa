namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>What programs read of a trouble.</summary>
internal static class TroubleWords
{
    /// <summary>"danger", "attention" or "note".</summary>
    public static string Of(Gravity gravity) => gravity switch
    {
        Gravity.Danger => "danger",
        Gravity.Attention => "attention",
        _ => "note",
    };
}
