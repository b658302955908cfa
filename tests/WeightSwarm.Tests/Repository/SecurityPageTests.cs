using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>The tests that docs/internals/guarantees.md cites for its guarantees exist.</summary>
public class SecurityPageTests
{
    [Fact]
    public void CitedTests_Exist()
    {
        var cited = Regex.Matches(RepositoryFiles.Text("docs/internals/guarantees.md"), @"`(\w+Tests)\.(\w+)`");

        Assert.NotEmpty(cited);
        RepositoryFiles.AssertNone(
            "docs/internals/guarantees.md cites a test that does not exist: update the name, or remove the guarantee",
            cited.Where(test => !RepositoryFiles.Below("tests", $"/{test.Groups[1].Value}.cs").Any(path =>
                    RepositoryFiles.Text(path).Contains($" {test.Groups[2].Value}(", StringComparison.Ordinal)))
                .Select(test => test.Value));
    }
}
