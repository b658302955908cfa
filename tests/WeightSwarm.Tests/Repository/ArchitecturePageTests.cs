using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>
/// What docs/internals/architecture.md names is there: a page that leads newcomers astray is worse than none.
/// </summary>
public class ArchitecturePageTests
{
    private const string Page = "docs/internals/architecture.md";

    private static readonly (string File, string Method)[] _places = [.. Regex.Matches(
            RepositoryFiles.Text(Page), @"^\| [^|]+ \| `([^`]+\.cs)` \| (.+) \|$", RegexOptions.Multiline)
        .SelectMany(row => Regex.Matches(row.Groups[2].Value, @"`(\w+)`")
            .Select(method => ("src/" + row.Groups[1].Value, method.Groups[1].Value)))];

    [Fact]
    public void Page_SaysOfFifteenBehaviours_WhereTheyAre() =>
        Assert.InRange(_places.Select(place => place.File).Distinct().Count(), 15, int.MaxValue);

    [Fact]
    public void Methods_OfTheTable_AreInTheirFiles() => RepositoryFiles.AssertNone(
        $"{Page} names a method that is not in the file: say where the behaviour is now",
        _places.Where(place => !RepositoryFiles.All.Contains(place.File) || !Defines(place.File, place.Method))
            .Select(place => $"{place.Method} in {place.File}"));

    [Fact]
    public void Methods_InTheText_AreInTheFilesOfTheirTypes() => RepositoryFiles.AssertNone(
        $"{Page} names a method that its type does not have",
        Regex.Matches(RepositoryFiles.Text(Page), @"`(\w+)\.(\w+)`").Cast<Match>()
            .Where(name => name.Groups[1].Value is not "CoreInput" and not "WeightSwarm")
            .Where(name => !RepositoryFiles.Below("src", $"/{name.Groups[1].Value}.cs")
                .Any(path => Defines(path, name.Groups[2].Value)))
            .Select(name => name.Value));

    private static bool Defines(string path, string method) => Regex.IsMatch(
        RepositoryFiles.Text(path), $@"^\s+(public|internal|protected|private) .*\b{method}(<\w+>)?\(",
        RegexOptions.Multiline);
}
