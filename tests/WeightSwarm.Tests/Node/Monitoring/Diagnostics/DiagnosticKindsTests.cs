using System.Reflection;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

/// <summary>Checks that the JSON reference lists the same problems as the program.</summary>
public sealed class DiagnosticKindsTests
{
    private const string Page = "protos/json.md";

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
    public void JsonReference_HasARowForEachKind()
    {
        var rows = string.Concat(_all.Select(
            kind => $"| `{kind.Name}` | {kind.Severity.ToString().ToLowerInvariant()} | {kind.Brief} |\n"));

        Assert.True(
            RepositoryFiles.Text(Page).Contains($"---|\n{rows}\n", StringComparison.Ordinal),
            $"the table of {Page} must be\n{rows}");
    }
}
