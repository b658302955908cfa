using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>Checks that commands that can lose data are suggested only by the class that states the loss.</summary>
public sealed class RiskyRemedyTests
{
    [Theory]
    [InlineData("(unshare|rm) .* --now")]
    [InlineData(".* --deadline")]
    [InlineData("network set --copies")]
    [InlineData("network set --domains node")]
    [InlineData("withdraw ")]
    public void Command_IsSuggestedOnlyWithItsCost(string command) => RepositoryFiles.AssertNone(
        $"suggest '{command}' through RiskyRemedy, which says what would be lost",
        RepositoryFiles.Below("src", ".cs").Where(path => Path.GetFileName(path) != "RiskyRemedy.cs")
            .Where(path => ListSuggestions(path).Any(found => Regex.IsMatch(found, $"^{command}"))));

    private static IEnumerable<string> ListSuggestions(string path)
    {
        var joined = Regex.Replace(RepositoryFiles.Text(path), @"""\s*\+\s*\$?""", "");
        return Regex.Matches(joined, "`(?:sudo )?weightswarm ([^`\n]*)`").Select(match => match.Groups[1].Value);
    }
}
