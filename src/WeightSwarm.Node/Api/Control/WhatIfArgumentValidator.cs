using WeightSwarm.Core.Replication.Planning.Forecasts;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Validates <c>plan --what-if</c> questions for programs that reference only this assembly.</summary>
public static class WhatIfArgumentValidator
{
    /// <summary>Human-readable list of the supported forms.</summary>
    public const string Forms = WhatIfScenario.Forms;

    /// <summary>Whether the text is a valid argument for <c>plan --what-if</c>.</summary>
    public static bool IsValid(string text) => WhatIfScenario.Parse(text) is not null;
}
