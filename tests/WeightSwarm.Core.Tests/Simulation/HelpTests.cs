using WeightSwarm.Simulation.Reports;

namespace WeightSwarm.Tests.Simulation;

/// <summary>The help output of <c>tests/simulate</c>.</summary>
public class HelpTests
{
    [Theory]
    [InlineData("list")]
    [InlineData("run", "all", "--seeds")]
    [InlineData("compare")]
    [InlineData("overlay", "--only")]
    [InlineData("churn", "--setting")]
    [InlineData("packing", "--nodes")]
    [InlineData("durability", "--jobs")]
    [InlineData("trims", "--trials")]
    [InlineData("proofs", "--trials")]
    [InlineData("fuzz", "--only")]
    public void CommandHelp_ListsOptions_AndRunsNothing(string command, params string[] words)
    {
        var (output, errors) = (new StringWriter(), new StringWriter());
        Assert.Equal(0, CommandLine.Run([command, "--help"], output, errors));
        Assert.StartsWith($"usage: tests/simulate {command}", output.ToString(), StringComparison.Ordinal);
        Assert.All(words, word => Assert.Contains(word, output.ToString(), StringComparison.Ordinal));
        Assert.Empty(errors.ToString());
    }

    [Fact]
    public void Simulate_WithoutCommand_ListsAllCommands()
    {
        var output = new StringWriter();
        Assert.Equal(0, CommandLine.Run([], output, TextWriter.Null));
        foreach (var command in new[] { "list", "run", "compare", "overlay", "churn", "trims", "proofs", "fuzz" })
            Assert.Contains($"\n  {command}", output.ToString(), StringComparison.Ordinal);
    }
}
