using WeightSwarm.Core.Replication.Planning.Forecasts;

namespace WeightSwarm.Control.Health;

/// <summary>
/// Validates the argument of <c>plan --what-if</c>, so that callers need no reference to the assembly that parses it.
/// </summary>
public static class WhatIfArgumentValidator
{
    /// <summary>The syntax of each scenario that <c>plan --what-if</c> accepts, as text for users.</summary>
    public const string Forms = WhatIfScenario.Forms;

    /// <summary>Whether the text is a valid argument for <c>plan --what-if</c>.</summary>
    public static bool IsValid(string text) => WhatIfScenario.Parse(text) is not null;
}
