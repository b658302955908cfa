using WeightSwarm.Cli;

namespace WeightSwarm.Tests.Cli;

/// <summary>Building only the named command parses arguments the same way as building all commands.</summary>
public sealed class CommandFactoryTests
{
    private readonly CommandLine _commandLine;
    private readonly CommandFactory _verbs;

    public CommandFactoryTests()
    {
        using var recording = new RecordingTerminal(isTerminal: false, answers: null);
        _commandLine = new CommandLine(recording.Terminal, FakeMachine.Bare(), (_, _, _) => Task.FromResult(0));
        _verbs = new CommandFactory(_commandLine, FakeMachine.Bare(), (_, _, _) => Task.FromResult(0));
    }

    [Fact]
    public void EachWord_ThatAVerbAnswersTo_MakesThatVerbAlone()
    {
        foreach (var verb in _commandLine.Root.Subcommands)
            foreach (var word in verb.Aliases.Prepend(verb.Name))
                Assert.Equal(verb.Name, Assert.Single(_verbs.CreateNamed(["--state", "x", word])).Name);
    }

    [Fact]
    public void Words_ThatNameSeveralVerbs_MakeEachOnce() => Assert.Equal(
        ["restore", "ls"], _verbs.CreateNamed(["restore", "get", "--json", "list", "ls"]).Select(verb => verb.Name));
}
