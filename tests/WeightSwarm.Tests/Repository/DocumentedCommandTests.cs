using System.Text.RegularExpressions;
using WeightSwarm.Cli;
using WeightSwarm.Tests.Cli;

namespace WeightSwarm.Tests.Repository;

/// <summary>The commands in the documentation and in the program's messages pass the real parser.</summary>
public sealed class DocumentedCommandTests
{
    [Fact]
    public void Examples_Parse() => AssertNoErrors(
        from page in MarkdownPage.All
        from command in page.Value.ShellLines.SelectMany(DocumentedCommand.FindAll)
        select (page.Key, command, command.FindError()));

    [Fact]
    public void CommandsInSentences_UseOnlyKnownWords()
    {
        using var recording = new RecordingTerminal();
        var root = new CommandLine(recording.Terminal, FakeMachine.CreateEmpty(), (_, _, _) => Task.FromResult(0)).Root;
        var names = root.Subcommands.SelectMany(command => command.Aliases.Append(command.Name)).ToHashSet();

        AssertNoErrors(
            from page in MarkdownPage.All
            from code in page.Value.InlineCode
            from command in DocumentedCommand.FindAll(names.Contains(code.Split(' ')[0]) ? $"weightswarm {code}" : code)
            select (page.Key, command, command.FindUnknownWord()));
    }

    [Fact]
    public void CommandsInMessages_UseOnlyKnownWords() => AssertNoErrors(
        from path in RepositoryFiles.Below("src", ".cs")
        let text = Regex.Replace(RepositoryFiles.Text(path), @"""\s*\+\s*\$?""", "")
        // A command is checked up to its first interpolated word.
        from match in Regex.Matches(text, @"[`'](?:sudo )?weightswarm ([a-z][\w .-]*)(?:[`']| [^\w .-])")
        let command = new DocumentedCommand(match.Groups[1].Value.Replace("COMMAND", "add", StringComparison.Ordinal))
        select (path, command, command.FindUnknownWord()));

    [Theory]
    [InlineData("sudo weightswarm donate 2TB /mnt --dedline 7d    # a comment", "--dedline")]
    [InlineData("eval \"$(weightswarm environment)\"", "environment")]
    [InlineData("$ weightswarm limits set --up many", "many")]
    [InlineData("./out/weightswarm restore ORG/MODEL", "DIR")]
    public void WrongExample_IsDetected(string line, string word) => Assert.Contains(
        word, Assert.Single(DocumentedCommand.FindAll(line)).FindError(), StringComparison.Ordinal);

    private static void AssertNoErrors(IEnumerable<(string Path, DocumentedCommand Command, string? Error)> results)
    {
        var all = results.ToList();
        Assert.True(all.Count >= 100, $"only {all.Count} commands were found");
        RepositoryFiles.AssertNone(
            "the program rejects this command",
            all.Where(one => one.Error is not null).Select(one => $"{one.Path}: {one.Command.Arguments}: {one.Error}"));
    }
}
