using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Running <c>drain</c> just to see what it does must not lose data.</summary>
public sealed class DrainConfirmationTests
{
    private static readonly DrainReply _notDraining =
        new() { SlicesLeft = 3, BytesLeft = 3_000_000, SlicesInPlace = 1 };

    [Theory]
    [InlineData("y\n", 0, DrainAction.Show, DrainAction.Start)]
    [InlineData("\n", 1, DrainAction.Show)]
    [InlineData("", 1, DrainAction.Show)]
    public async Task Drain_OnATerminal_ExplainsAndAsks(string answer, int code, params DrainAction[] expected)
    {
        var (result, actions) = await RunAsync(_notDraining, answer, "drain");
        Assert.Equal(code, result.Code);
        Assert.Equal(expected, actions);
        Assert.Contains("3 MB", result.Error, StringComparison.Ordinal);
        Assert.Contains("Your own files are kept", result.Error, StringComparison.Ordinal);
        Assert.Contains("weightswarm drain cancel\nStart the handover? [y/N] ", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("drain", "--yes")]
    [InlineData("drain", "--json")]
    [InlineData("drain", "--deadline", "7d")]
    public async Task Drain_WithExplicitOption_StartsWithoutPrompt(params string[] args) =>
        Assert.Equal([DrainAction.Start], (await RunAsync(_notDraining, "", args)).Actions);

    [Fact]
    public async Task Drain_WithoutTerminal_Starts() =>
        Assert.Equal([DrainAction.Start], (await RunAsync(_notDraining, null, "drain")).Actions);

    [Fact]
    public async Task Drain_InProgress_IsShownAndKeepsItsDeadline()
    {
        var (result, actions) = await RunAsync(new DrainReply { Draining = true, SlicesLeft = 2 }, "y\n", "drain");
        Assert.Equal([DrainAction.Show], actions);
        Assert.StartsWith("Draining: 2 parts", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cancel_ReportsRecoveredParts() => Assert.StartsWith(
        "Not draining.\nRecovered 2 parts from the trash",
        (await FakeDaemon.Run(new DrainReply { SlicesBack = 2 }, "drain", "cancel")).Out, StringComparison.Ordinal);

    private static async Task<(CliResult Result, IEnumerable<DrainAction> Actions)> RunAsync(
        DrainReply reply, string? answers, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        var result = await daemon.RunAsync(new CliRun { IsTerminal = answers is not null, Answers = answers }, args);
        return (result, daemon.Control.Requests.Cast<DrainRequest>().Select(request => request.Action));
    }
}
