using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>The order of using directives, which <c>dotnet format</c> needs minutes to check.</summary>
internal static partial class UsingOrder
{
    public static bool IsSorted(IEnumerable<string> lines)
    {
        var directives = lines.Select(line => Directive().Match(line)).Where(match => match.Success).ToList();
        var sorted = directives
            .OrderBy(match => match.Groups["alias"].Success)
            .ThenBy(match => match.Groups["static"].Success)
            .ThenBy(match => match.Groups["name"].Value.Split('.')[0] != "System")
            .ThenBy(match => match.Groups["name"].Value, StringComparer.InvariantCultureIgnoreCase);
        return directives.SequenceEqual(sorted);
    }

    [GeneratedRegex(@"^using (?<static>static )?(?<name>[\w.]+)(?:;|<|(?<alias> =))")]
    private static partial Regex Directive();
}
