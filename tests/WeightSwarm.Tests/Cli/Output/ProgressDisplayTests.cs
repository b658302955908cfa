using WeightSwarm.Cli;
using WeightSwarm.Cli.Output;

namespace WeightSwarm.Tests.Cli.Output;

public class ProgressDisplayTests
{
    private const string Phase = "copying [a] consolidated-model-00001-of-00004.safetensors";

    [Theory]
    [InlineData(80)]
    [InlineData(110)]
    public async Task LongPhase_DoesNotSplitTheFigures(int width)
    {
        var shown = await ShowAsync(width, 25_800_000, 62_600_000);
        Assert.Contains("41% 25.8 MB of 62.6 MB", shown, StringComparison.Ordinal);
        Assert.Contains("copying [a]", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task UnknownTotal_ShowsNoFigures()
    {
        var shown = await ShowAsync(80, 0, 0);
        Assert.Contains(Phase, shown, StringComparison.Ordinal);
        Assert.DoesNotContain('%', shown);
    }

    [Fact]
    public async Task DumbTerminal_ShowsBracketsAsText() => Assert.Contains(
        Phase, await ShowAsync(200, 1, 2, term: "dumb"), StringComparison.Ordinal);

    private static async Task<string> ShowAsync(int width, ulong done, ulong total, string? term = null)
    {
        using var error = new StringWriter();
        var synchronised = TextWriter.Synchronized(error);
        var terminal = new Terminal
        {
            Out = TextWriter.Null,
            Error = synchronised,
            ErrorIsTerminal = true,
            Width = () => width,
            Environment = name => name switch { "NO_COLOR" => "1", "TERM" => term, _ => null },
            Clock = TimeProvider.System,
        };
        await ProgressDisplay.ShowAsync(terminal, report =>
        {
            report(Phase, done, total);
            return Task.FromResult(0);
        });
        lock (synchronised) return error.ToString();
    }
}
