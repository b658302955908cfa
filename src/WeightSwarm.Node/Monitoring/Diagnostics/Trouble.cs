using System.Text.RegularExpressions;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>One thing that is wrong now, in words for the owner of the machine.</summary>
/// <param name="Kind">What kind of thing.</param>
/// <param name="About">The folder, model or node that has it; empty for this node. Of one kind there is one trouble
/// about each.</param>
/// <param name="Text">A sentence that names the thing and the value, without its full stop.</param>
/// <param name="Remedy">The same of what mends it, with commands in backticks.</param>
public sealed partial record Trouble(TroubleKind Kind, string About, string Text, string Remedy)
{
    /// <summary>Since when it is known, Unix milliseconds; 0: just now.</summary>
    public long SinceMs { get; init; }

    /// <summary>What it is about, where that is several, such as models: a new one among them is news.</summary>
    public IReadOnlyList<string> Things { get; init; } = [];

    /// <summary>The first command of the remedy, to be copied into a shell; empty when there is none.</summary>
    public string Command => Commands().Match(Remedy).Groups[1].Value;

    /// <summary>All of it in one line.</summary>
    public override string ToString() => $"{Text}. {Remedy}";

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Commands();
}
