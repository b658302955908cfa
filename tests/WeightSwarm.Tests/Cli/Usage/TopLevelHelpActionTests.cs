using WeightSwarm.Cli;
using WeightSwarm.Cli.Usage;

namespace WeightSwarm.Tests.Cli.Usage;

public sealed class TopLevelHelpActionTests
{
    [Fact]
    public async Task EveryCommand_IsListedOnce()
    {
        using var terminal = new RecordingTerminal();
        var root = new CommandLine(terminal.Terminal, FakeMachine.CreateEmpty(), (_, _, _) => Task.FromResult(0)).Root;
        var commands = CommandHelpInfo.From(root).Subcommands.Select(command => command.Name).Order();
        var help = (await CliRun.ExecuteAsync("--help")).Out;
        Assert.Equal(commands, help.Split("Global options:")[0].Split('\n')
            .Where(line => line.StartsWith("  ", StringComparison.Ordinal))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[0].TrimEnd(',')).Order());
    }

    [Fact]
    public async Task NoArguments_OnATerminal_PrintsHelp()
    {
        var shown = await new CliRun { IsTerminal = true, Width = 200 }.RunAsync([]);
        Assert.Equal((2, ""), (shown.Code, shown.Error));
        Assert.Equal((await CliRun.ExecuteAsync("--help")).Out, shown.Out);
        Assert.Contains("--help", (await CliRun.ExecuteAsync()).Error, StringComparison.Ordinal);
    }
}
