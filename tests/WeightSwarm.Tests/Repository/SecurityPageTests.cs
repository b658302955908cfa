using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>The tests that docs/internals/guarantees.md cites for its guarantees exist, and CI runs them.</summary>
public class SecurityPageTests
{
    private const string Page = "docs/internals/guarantees.md";

    private readonly MatchCollection _cited = Regex.Matches(RepositoryFiles.Text(Page), @"`(\w+Tests)\.(\w+)`");

    [Fact]
    public void CitedTests_Exist()
    {
        Assert.NotEmpty(_cited);
        RepositoryFiles.AssertNone(
            $"{Page} cites a test that does not exist: update the name, or remove the guarantee",
            _cited.Where(test => FindAttributes(test) is null).Select(test => test.Value));
    }

    [Fact]
    public void CitedTests_RunInCi() => RepositoryFiles.AssertNone(
        $"{Page} cites a test that CI does not run: remove its trait, or cite a shorter form",
        _cited.Where(test => Regex.IsMatch(FindAttributes(test) ?? "", "\"takes\", \"(long|soak)\""))
            .Select(test => test.Value));

    // Returns the lines above the test's class and above its method; null if there is no such test.
    private static string? FindAttributes(Match test)
    {
        var (type, method) = (test.Groups[1].Value, test.Groups[2].Value);
        foreach (var source in RepositoryFiles.Below("tests", $"/{type}.cs").Select(RepositoryFiles.Text))
        {
            var aboveMethod = source.Split($" {method}(")[0];
            if (aboveMethod == source) continue;
            var aboveClass = source.Split($"class {type}")[0];
            return aboveClass.Split("\n\n")[^1] + aboveMethod.Split("\n\n")[^1];
        }
        return null;
    }
}
