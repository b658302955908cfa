using System.CommandLine.Parsing;
using WeightSwarm.Cli;

namespace WeightSwarm.Tests.Cli;

/// <summary>Building only the named command parses arguments the same way as building all commands.</summary>
public sealed class CliCommandFactoryTests
{
    private readonly CommandLine _commandLine;

    public CliCommandFactoryTests()
    {
        using var recording = new RecordingTerminal(isTerminal: false, answers: null);
        _commandLine = new CommandLine(recording.Terminal, FakeMachine.CreateEmpty(), (_, _, _) => Task.FromResult(0));
    }

    [Fact]
    public void NameOrAlias_CreatesOnlyThatCommand()
    {
        foreach (var command in _commandLine.Root.Subcommands)
            foreach (var word in command.Aliases.Prepend(command.Name))
                Assert.Equal(command.Name, Assert.Single(CreateNames("--state", "x", word)));
    }

    [Fact]
    public void SeveralCommandNames_CreateEachCommandOnce() =>
        Assert.Equal(["restore", "ls"], CreateNames("restore", "get", "--json", "list", "ls"));

    [Theory]
    [InlineData("add", "org/m")]
    [InlineData("adopt")]
    [InlineData("decline")]
    [InlineData("follow", "org")]
    public void LicenceOption_HasBothSpellings(params string[] args) =>
        Assert.Contains(
            _commandLine.Root.Parse([.. args, "--license", "MIT"]).CommandResult.Children.OfType<OptionResult>(),
            result => result is { Option.Name: "--licence", Tokens: [{ Value: "MIT" }] });

    private IEnumerable<string> CreateNames(params string[] args) =>
        CliCommandFactory.CreateNamed(_commandLine, args).Select(command => command.Name);
}
