using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>Checks README's scripts and figures. tests/packaging/readme types its commands.</summary>
public class ReadmeTests
{
    [Fact]
    public void ReadmeScripts_ExistAndAreExecutable()
    {
        var named = MarkdownPage.All["README.md"].ShellLines
            .SelectMany(code => Regex.Matches(code, @"(?<![\w/.])\./([\w./-]+)"))
            .Select(match => match.Groups[1].Value).Distinct().ToArray();
        Assert.Contains("deploy/try", named);
        Assert.Contains("tests/run", named);
        RepositoryFiles.AssertNone("README names a script that is missing or not executable",
            named.Where(path => !Regex.IsMatch(path, @"^out/|\.deb$")).Where(path =>
                !File.Exists(RepositoryFiles.Absolute(path)) || !RepositoryFiles.IsExecutable(path)));
    }

    [Fact]
    public void Figures_AreInTheTablesThatTheyLinkTo()
    {
        var rows = Regex.Matches(
            RepositoryFiles.Text("README.md"), @"(?m)^\|.*\((docs/measurements\.md)#(\S+)\).*\| (\S+) \| (\S+) \|$");
        Assert.NotEmpty(rows);
        foreach (var row in rows.Select(match => match.Groups))
        {
            var heading = row[2].Value.Replace('-', ' ');
            var section = RepositoryFiles.Text(row[1].Value).Split("\n## ")
                .Single(text => text.StartsWith($"{heading}\n", StringComparison.OrdinalIgnoreCase));
            Assert.Contains($"| {row[3].Value} ", section, StringComparison.Ordinal);
            Assert.Contains($"| {row[4].Value} ", section, StringComparison.Ordinal);
        }
    }
}
