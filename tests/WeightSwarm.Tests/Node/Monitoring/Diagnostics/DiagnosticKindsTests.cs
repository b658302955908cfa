using System.Reflection;
using System.Text.RegularExpressions;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>Checks that the manual lists the same problems as the program.</summary>
public sealed class DiagnosticKindsTests
{
    private const string Page = "docs/guides/troubleshooting.md";

    private static readonly DiagnosticKind[] _all = [.. typeof(DiagnosticKinds)
        .GetFields(BindingFlags.Public | BindingFlags.Static).Select(field => (DiagnosticKind)field.GetValue(null)!)
        .OrderByDescending(kind => kind.Severity)];

    [Fact]
    public void Names_AreUniqueAndKebabCase()
    {
        Assert.Equal(_all.Length, _all.Select(kind => kind.Name).Distinct().Count());
        Assert.All(_all, kind => Assert.Matches("^[a-z]+(-[a-z]+)*$", kind.Name));
    }

    [Fact]
    public void ManualTable_HasARowForEachKind()
    {
        var expected = _all.SelectMany(kind => new[]
        {
            $"| `{kind.Name}`{GetMarker(kind.Severity)} | {kind.Meaning} |", $"| | {kind.Remedy} |",
        });
        var actual = RepositoryFiles.Lines(Page).Where(line => Regex.IsMatch(line, "^\\| (`[a-z-]+`[!?]? )?\\| "));
        Assert.True(
            expected.SequenceEqual(actual), $"the table of {Page} must be\n{string.Join('\n', expected)}");
    }

    /// <summary>Returns the severity marker used in the manual.</summary>
    private static string GetMarker(Severity severity) => severity switch
    {
        Severity.Danger => "!",
        Severity.Note => "?",
        _ => "",
    };
}
