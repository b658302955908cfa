using System.CommandLine;
using System.Text.RegularExpressions;
using WeightSwarm.Cli;
using WeightSwarm.Tests.Cli;

namespace WeightSwarm.Tests.Repository;

/// <summary>The commands and links in the README and docs exist.</summary>
public class ReadmeTests
{
    private static readonly string _readme = RepositoryFiles.Text("README.md");

    [Fact]
    public void DocumentedCommands_Exist()
    {
        using var recording = new RecordingTerminal();
        var root = new CommandLine(recording.Terminal, FakeMachine.CreateEmpty(), (_, _, _) => Task.FromResult(0)).Root;
        var named = Pages().SelectMany(Code)
            .SelectMany(code => Regex.Matches(code, @"\bweightswarm((?: --?[\w-]+(?: [A-Z]+)?)*(?: [a-z][a-z-]*)+)"))
            .Select(match => Regex.Matches(match.Groups[1].Value, "(?<= )[a-z][a-z-]*").Select(word => word.Value))
            .ToArray();
        Assert.True(named.Length >= 50, $"the pages name only {named.Length} commands");
        RepositoryFiles.AssertNone("a page names a command that does not exist",
            named.Where(words => !Exists(root, [.. words])).Select(words => $"weightswarm {string.Join(' ', words)}"));
    }

    [Fact]
    public void ReadmeScripts_ExistAndAreExecutable()
    {
        var named = Code("README.md").SelectMany(code => Regex.Matches(code, @"(?<![\w/.])\./([\w./-]+)"))
            .Select(match => match.Groups[1].Value).Distinct().ToArray();
        Assert.Contains("deploy/try", named);
        Assert.Contains("tests/run", named);
        RepositoryFiles.AssertNone("README names a script that is missing or not executable",
            named.Where(path => !path.StartsWith("out/", StringComparison.Ordinal)).Where(path =>
                !File.Exists(RepositoryFiles.Absolute(path)) || !RepositoryFiles.IsExecutable(path)));
    }

    [Fact]
    public void Links_PointToExistingFiles()
    {
        var links = Pages().SelectMany(page => Regex.Matches(RepositoryFiles.Text(page), @"\]\(([\w./-]+)\)")
            .Select(match => (Page: page, Target: Path.Combine(Path.GetDirectoryName(page)!, match.Groups[1].Value))))
            .ToArray();
        Assert.NotEmpty(links);
        RepositoryFiles.AssertNone("a page has a broken link",
            links.Where(link => !File.Exists(RepositoryFiles.Absolute(link.Target)))
                .Select(link => $"{link.Page}: {link.Target}"));
    }

    [Fact]
    public void Readme_IsShort() =>
        Assert.InRange(_readme.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length, 100, 700);

    [Fact]
    public void AllPages_AreReachableFromReadme()
    {
        var reached = new HashSet<string>(StringComparer.Ordinal);
        var open = new Stack<string>(["README.md"]);
        while (open.TryPop(out var page))
        {
            if (!reached.Add(page)) continue;
            foreach (Match link in Regex.Matches(RepositoryFiles.Text(page), @"\]\(([\w./-]+\.md)\)"))
                open.Push(Path.GetRelativePath(".", Path.Combine(Path.GetDirectoryName(page)!, link.Groups[1].Value)));
        }
        RepositoryFiles.AssertNone("no page links to this one: add it to the README",
            RepositoryFiles.Below("docs", ".md").Where(page => !reached.Contains(page)));
    }

    private static IEnumerable<string> Pages() =>
        RepositoryFiles.All.Where(path => Path.GetExtension(path) == ".md");

    /// <summary>Returns the lines of a page's code blocks, and its inline code.</summary>
    private static IEnumerable<string> Code(string page)
    {
        var parts = RepositoryFiles.Text(page).Split("```");
        return parts.Where((_, index) => index % 2 == 1).SelectMany(block => block.Split('\n'))
            .Concat(parts.Where((_, index) => index % 2 == 0)
                .SelectMany(text => Regex.Matches(text, "`([^`]+)`"))
                .Select(match => match.Groups[1].Value.Replace('\n', ' ')));
    }

    /// <summary>Whether the words are a command and its subcommands, followed by any arguments.</summary>
    private static bool Exists(Command command, ReadOnlySpan<string> words)
    {
        if (command.Subcommands.Count == 0) return true;
        if (words.Length == 0) return command is not RootCommand;
        var first = words[0];
        return command.Subcommands.FirstOrDefault(subcommand => subcommand.Name == first) is { } found
            && Exists(found, words[1..]);
    }
}
