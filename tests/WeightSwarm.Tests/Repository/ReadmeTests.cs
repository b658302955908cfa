using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>README is short, and its scripts exist. tests/packaging/readme types its other commands.</summary>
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
            named.Where(path => !path.StartsWith("out/", StringComparison.Ordinal)).Where(path =>
                !File.Exists(RepositoryFiles.Absolute(path)) || !RepositoryFiles.IsExecutable(path)));
    }

    [Fact]
    public void Readme_IsShort() => Assert.InRange(
        RepositoryFiles.Text("README.md").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length, 100, 700);
}
