using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>The confirmation prompt of <c>unshare</c>, and the output for unlisted models.</summary>
public sealed class RemovalTests
{
    [Theory]
    [InlineData("y\n", true, "--now")]
    [InlineData("\n", false, "--now")]
    [InlineData("", true, "--now", "--yes")]
    [InlineData(null, false, "--now")]
    [InlineData(null, true, "--now", "--yes")]
    [InlineData("y\n", true)]
    [InlineData("n\n", false)]
    [InlineData(null, false)]
    public async Task Unshare_ThatErases_WarnsOfDataLoss_AndNeedsAYes(
        string? answer, bool deletes, params string[] more)
    {
        var id = new string('a', 64);
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new UnshareReply
        {
            InfoHashV2 = id,
            Deletes = true,
            InDonation = true,
            SlicesDeleted = 3,
            OtherCopies = 0,
            SlicesOnlyHere = 2,
        });
        var result = await daemon.RunAsync(
            new CliRun { IsTerminal = answer is not null, Answers = answer }, ["unshare", "m", .. more]);
        Assert.Equal(deletes ? 0 : 1, result.Code);
        Assert.Contains("No other node has an online copy of 2 parts", result.Error, StringComparison.Ordinal);
        var deletions = daemon.Control.Requests.Cast<UnshareRequest>().Where(request => !request.Preview);
        var confirmed = new UnshareRequest { Model = id, Now = more.Length > 0, Consent = new() { LastCopy = true } };
        Assert.Equal(deletes ? [confirmed] : [], deletions);
    }

    [Fact]
    public async Task Health_WithOnlyUnlistedModels_DoesNotReportNoModels()
    {
        var text = (await FakeDaemon.Run(new HealthReply { ModelsUnlisted = 2 }, "health")).Out;
        Assert.DoesNotContain("No models yet", text, StringComparison.Ordinal);
        Assert.Contains("2 models on this node", text, StringComparison.Ordinal);
    }
}
