using WeightSwarm.Cli;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.Tests.Cli.Usage;

public sealed class TopLevelHelpActionTests
{
    [Fact]
    public async Task Help_FitsOneScreen_WithThreeExamplesThatParse()
    {
        var shown = await new CliRun { IsTerminal = true, Width = 80 }.RunAsync(["--help"]);

        var lines = shown.Out.TrimEnd().Split('\n');
        // The last of 24 rows is for the next prompt.
        Assert.InRange(lines.Length, 1, 23);
        Assert.Equal(shown.Out, (await CliRun.ExecuteAsync("--help")).Out);
        Assert.Contains("weightswarm help --all", lines[^1], StringComparison.Ordinal);
        var examples = lines.Where(line => line.Contains(" # ", StringComparison.Ordinal)).ToList();
        Assert.Equal(3, examples.Count);
        Assert.All(examples, example => Assert.Null(DocumentedCommand.FindAll(example).Single().FindError()));
    }

    [Theory]
    [InlineData("--all")]
    [InlineData("--all", "status")]
    [InlineData("help", "status", "--all")]
    public async Task AllOption_ElsewhereThanInTheTopLevelHelp_IsAnError(params string[] args) =>
        Assert.Equal(2, (await CliRun.ExecuteAsync(args)).Code);

    [Fact]
    public async Task HelpAll_ListsEveryCommandOnce()
    {
        var commands = CommandTree.Root.Subcommands.Select(command => command.Name).Order();
        var help = (await CliRun.ExecuteAsync("help", "--all")).Out;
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
