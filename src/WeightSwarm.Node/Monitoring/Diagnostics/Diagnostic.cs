using System.Text.RegularExpressions;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>A current problem, described for the machine's owner.</summary>
/// <param name="Kind">The kind of problem.</param>
/// <param name="About">The affected folder, model or node; empty for this node. Unique within a kind.</param>
/// <param name="Text">A sentence that names the subject and the value, without a full stop.</param>
/// <param name="Remedy">How to fix the problem, without a full stop and with commands in backticks.</param>
public sealed partial record Diagnostic(DiagnosticKind Kind, string About, string Text, string Remedy)
{
    /// <summary>When the problem was first seen, in Unix milliseconds; 0 for just now.</summary>
    public long SinceMs { get; init; }

    /// <summary>
    /// The affected items, such as models, if there are several. A newly affected item triggers a notification.
    /// </summary>
    public IReadOnlyList<string> Items { get; init; } = [];

    /// <summary>The first command in the remedy, ready to paste into a shell; empty if there is none.</summary>
    public string Command => CommandRegex().Match(Remedy).Groups[1].Value;

    /// <summary>Returns the problem description and its remedy on one line.</summary>
    public override string ToString() => $"{Text}. {Remedy}";

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex CommandRegex();
}
