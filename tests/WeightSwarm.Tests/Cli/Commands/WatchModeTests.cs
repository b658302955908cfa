using WeightSwarm.Tests.Support;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class WatchModeTests
{
    private static readonly TimeSpan _deadline = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(false, "status", "--watch")]
    [InlineData(true, "status", "--watch", "--json")]
    [InlineData(false, "health", "-w")]
    public async Task Watch_WithoutTerminalOrWithJson_IsUsageError(bool isTerminal, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        var result = await daemon.RunAsync(new CliRun { IsTerminal = isTerminal }, args);
        Assert.Equal((2, ""), (result.Code, result.Out));
        Assert.Contains("--watch needs a terminal", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watch_Refreshes_AndKeepsLastOutputAndExitCode()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new HealthReply { Models = { Samples.Health("a/first", "lost", 0) } });
        using var interrupt = new CancellationTokenSource();
        var terminal = new CliRun { IsTerminal = true, Variables = { ["NO_COLOR"] = "1" } };
        var run = daemon.RunAsync(terminal, ["health", "--watch"], interrupt.Token);
        await Eventually.True(() => daemon.Control.Requests.Count >= 1, _deadline, () => "the command sent no request");
        daemon.ReplyWith(new HealthReply { Models = { Samples.Health("a/second", "lost", 0) } });
        // The third request shows that the second reply has been drawn.
        await Eventually.True(() => daemon.Control.Requests.Count >= 3, _deadline, () => "the command did not refresh");
        await interrupt.CancelAsync();
        var result = await Eventually.Ends(run, _deadline, () => "the command is still running");
        Assert.Equal((10, ""), (result.Code, result.Error));
        Assert.Contains("a/first", result.Out, StringComparison.Ordinal);
        var finalScreen = result.Out.Split("\e[?1049l")[^1];
        Assert.Contains("a/second", finalScreen, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', finalScreen);
    }

    [Fact]
    public async Task Watch_WithoutDaemon_FailsLikeThePlainCommand()
    {
        var result = await new CliRun { IsTerminal = true }.RunAsync(["--state", "/nonexistent", "status", "--watch"]);
        Assert.Equal((4, ""), (result.Code, result.Out));
    }
}
