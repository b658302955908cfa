using System.Text.RegularExpressions;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Tests.Cli;

namespace WeightSwarm.Tests.Repository;

/// <summary>The manual as every package installs it.</summary>
[Trait("takes", "medium")]
public sealed class InstalledManualTests : IDisposable
{
    private static readonly string[] _templates = ["deploy/alerts.yml", "deploy/compose.yaml"];

    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-manual-").FullName;

    public InstalledManualTests() => ScriptResult
        .Run("set -euo pipefail; root=$PWD; . deploy/lib/package-steps.sh; install_manual \"$1\"", _folder)
        .AssertExitCode(0);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Links_PointToInstalledFiles_AndDesignPagesAreOnlyNamed()
    {
        AssertInstalled(
            from file in Directory.EnumerateFiles(_folder, "*.md", SearchOption.AllDirectories)
            let path = Path.GetRelativePath(_folder, file)
            from link in new MarkdownPage(path, File.ReadAllText(file)).Links
            select (path, link.Split('#')[0]));
        Assert.False(IsInstalled("docs/internals/architecture.md"));
        Assert.Contains(
            "(`docs/internals/architecture.md` in the source)", Read("docs/README.md"), StringComparison.Ordinal);
    }

    [Fact]
    public void PagesThatUsersAreSentTo_AreInstalled() => AssertInstalled([
        .. CommandTree.Root.Subcommands.OfType<GuidedCommand>().Select(command => (command.Name, command.Guide.Page)),
        .. from path in _templates
           from page in Regex.Matches(Read(path), @"docs/[\w/-]+\.md")
           select (path, page.Value),
    ]);

    private void AssertInstalled(IEnumerable<(string Source, string Target)> links)
    {
        var all = links.ToList();
        Assert.NotEmpty(all);
        RepositoryFiles.AssertNone(
            "install_manual in deploy/lib/package-steps.sh does not install this file",
            all.Where(link => !IsInstalled(link.Target)).Select(link => $"{link.Source}: {link.Target}"));
    }

    private bool IsInstalled(string path) => Path.Exists(Path.Combine(_folder, path));

    private string Read(string path) => File.ReadAllText(Path.Combine(_folder, path));
}
