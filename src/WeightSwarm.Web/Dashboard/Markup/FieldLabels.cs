using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>Words the messages that the dashboard shares with the CLI for someone who has filled in a form.</summary>
internal static partial class FieldLabels
{
    // How the label starts of the field that stands for each option.
    private static readonly FrozenDictionary<string, string> _labels = new Dictionary<string, string>
    {
        ["at"] = "Address",
        ["files"] = "Only these files",
        ["licence"] = "Licence",
    }.ToFrozenDictionary();

    /// <summary>Replaces each option that has a field with that field's name. Whole commands are unchanged.</summary>
    public static string ReplaceOptions(string message) => OptionOrCode().Replace(message, found =>
        !_labels.TryGetValue(found.Groups["option"].Value, out var label) ? found.Value
        : found.Groups["value"].Success ? $"`{found.Groups["value"].Value}` in the field “{label}”"
        : $"the field “{label}”");

    [GeneratedRegex(@"`--(?<option>[a-z-]+) (?<value>[^`]+)`|`[^`]*`|(?<=^| )--(?<option>[a-z-]+)")]
    private static partial Regex OptionOrCode();
}
