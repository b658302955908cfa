using System.Text.RegularExpressions;

namespace WeightSwarm.Tests.Repository;

/// <summary>The architecture page matches the code.</summary>
public class ArchitecturePageTests
{
    private const string Page = "docs/internals/architecture.md";

    [Theory]
    [InlineData("WeightSwarm.Core")]
    [InlineData("WeightSwarm.Node")]
    public void Layers_UseOnlyThoseBelowThemInTheDiagram(string project)
    {
        var diagram = Regex.Match(RepositoryFiles.Text(Page), $@"(?m)^{project} .*\n(?:  (\w+) .*\n)+");
        var layers = diagram.Groups[1].Captures.Select(layer => layer.Value).ToList();
        var dependencies = FolderDependencies.Read(project, project);

        Assert.Equal(dependencies.Layers.Order(), layers.Order());
        RepositoryFiles.AssertNone(
            $"a layer may use only those below it in {Page}",
            from layer in layers
            from use in dependencies.GetUses(layer)
            where layers.IndexOf(use.Key) < layers.IndexOf(layer)
            select $"{layer} uses {use.Key} in {use.Value}");
    }

    [Fact]
    public void FilesToReadFirst_Exist()
    {
        var links = Regex.Matches(RepositoryFiles.Text(Page), @"(?m)^\d+\. \[\w+\]\(\.\./\.\./(.*)\)");

        Assert.Equal(10, links.Count);
        Assert.Empty(links.Select(link => link.Groups[1].Value).Except(RepositoryFiles.All));
    }

    [Fact]
    public void NamedMethods_Exist() => RepositoryFiles.AssertNone(
        $"{Page} names a method that its type does not have",
        Regex.Matches(RepositoryFiles.Text(Page), @"`(\w+)\.(\w+)`")
            .Where(name => name.Groups[1].Value is not ("CoreInput" or "CoreOutput" or "WeightSwarm"))
            .Where(name => !RepositoryFiles.Below("src", $"/{name.Groups[1].Value}.cs")
                .Any(path => Defines(path, name.Groups[2].Value)))
            .Select(name => name.Value));

    private static bool Defines(string path, string method) => Regex.IsMatch(
        RepositoryFiles.Text(path), $@"^\s+(public|internal|protected|private) .*\b{method}(<\w+>)?\(",
        RegexOptions.Multiline);
}
