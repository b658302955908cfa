using WeightSwarm.Cli;
using WeightSwarm.Cli.Usage;

namespace WeightSwarm.Tests.Cli.Usage;

public sealed class RootHelpTests
{
    [Fact]
    public async Task EveryVerb_IsThereOnce()
    {
        using var terminal = new RecordingTerminal();
        var root = new CommandLine(terminal.Terminal, FakeMachine.Bare(), (_, _, _) => Task.FromResult(0)).Root;
        var verbs = CommandUsage.From(root).Subcommands.Select(verb => verb.Name).Order();
        var help = (await CliRun.Of("--help")).Out;
        Assert.Equal(verbs, help.Split("Global options:")[0].Split('\n')
            .Where(line => line.StartsWith("  ", StringComparison.Ordinal))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[0].TrimEnd(',')).Order());
    }

    [Fact]
    public async Task TheProgramAlone_ShowsIt_ToPeople()
    {
        var shown = await new CliRun { IsTerminal = true, Width = 200 }.RunAsync([]);
        Assert.Equal((2, ""), (shown.Code, shown.Error));
        Assert.Equal((await CliRun.Of("--help")).Out, shown.Out);
        Assert.Contains("--help", (await CliRun.Of()).Error, StringComparison.Ordinal);
    }
}
