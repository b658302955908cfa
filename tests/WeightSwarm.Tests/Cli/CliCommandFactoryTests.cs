using WeightSwarm.Cli;

namespace WeightSwarm.Tests.Cli;

/// <summary>Building only the named command parses arguments the same way as building all commands.</summary>
public sealed class CliCommandFactoryTests
{
    private readonly CommandLine _commandLine;
    private readonly CliCommandFactory _factory;

    public CliCommandFactoryTests()
    {
        using var recording = new RecordingTerminal(isTerminal: false, answers: null);
        _commandLine = new CommandLine(recording.Terminal, FakeMachine.CreateEmpty(), (_, _, _) => Task.FromResult(0));
        _factory = new CliCommandFactory(_commandLine, FakeMachine.CreateEmpty(), (_, _, _) => Task.FromResult(0));
    }

    [Fact]
    public void NameOrAlias_CreatesOnlyThatCommand()
    {
        foreach (var command in _commandLine.Root.Subcommands)
            foreach (var word in command.Aliases.Prepend(command.Name))
                Assert.Equal(command.Name, Assert.Single(_factory.CreateNamed(["--state", "x", word])).Name);
    }

    [Fact]
    public void SeveralCommandNames_CreateEachCommandOnce() => Assert.Equal(
        ["restore", "ls"],
        _factory.CreateNamed(["restore", "get", "--json", "list", "ls"]).Select(command => command.Name));
}
