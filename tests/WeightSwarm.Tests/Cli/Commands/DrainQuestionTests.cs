using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Running <c>drain</c> just to see what it does must not lose data.</summary>
public sealed class DrainQuestionTests
{
    private static readonly DrainReply _still = new() { SlicesLeft = 3, BytesLeft = 3_000_000, SlicesInPlace = 1 };

    [Theory]
    [InlineData("y\n", 0, DrainAction.Show, DrainAction.Start)]
    [InlineData("\n", 1, DrainAction.Show)]
    [InlineData("", 1, DrainAction.Show)]
    public async Task Drain_OnATerminal_ExplainsAndAsks(string answer, int code, params DrainAction[] asked)
    {
        var (result, actions) = await RunAsync(_still, answer, "drain");
        Assert.Equal(code, result.Code);
        Assert.Equal(asked, actions);
        Assert.Contains("3 MB", result.Error, StringComparison.Ordinal);
        Assert.Contains("Your own files are kept", result.Error, StringComparison.Ordinal);
        Assert.Contains("weightswarm drain cancel\nStart draining? [y/N] ", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("drain", "--yes")]
    [InlineData("drain", "--json")]
    [InlineData("drain", "--deadline", "7d")]
    public async Task Drain_ByWhoKnowsWhatItIs_Begins(params string[] args) =>
        Assert.Equal([DrainAction.Start], (await RunAsync(_still, "", args)).Actions);

    [Fact]
    public async Task Drain_WithoutATerminal_Begins() =>
        Assert.Equal([DrainAction.Start], (await RunAsync(_still, null, "drain")).Actions);

    [Fact]
    public async Task Drain_ThatGoesOn_IsShownAndKeepsItsDeadline()
    {
        var (result, actions) = await RunAsync(new DrainReply { Draining = true, SlicesLeft = 2 }, "y\n", "drain");
        Assert.Equal([DrainAction.Show], actions);
        Assert.StartsWith("Draining: 2 parts", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cancel_SaysWhatCameBack() => Assert.StartsWith(
        "Not draining.\nRecovered 2 parts from the trash",
        (await FakeDaemon.Run(new DrainReply { SlicesBack = 2 }, "drain", "cancel")).Out, StringComparison.Ordinal);

    private static async Task<(CliResult Result, IEnumerable<DrainAction> Actions)> RunAsync(
        DrainReply reply, string? answers, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Answer(reply);
        var result = await daemon.RunAsync(new CliRun { IsTerminal = answers is not null, Answers = answers }, args);
        return (result, daemon.Control.Requests.Cast<DrainRequest>().Select(request => request.Action));
    }
}
