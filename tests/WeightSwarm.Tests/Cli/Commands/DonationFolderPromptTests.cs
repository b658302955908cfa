using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class DonationFolderPromptTests
{
    [Theory]
    [InlineData("/disk", "150GB", "1\n", "/disk")]
    [InlineData("/disk", "150GB", "2\n", "/default")]
    [InlineData("/disk", "150GB", "\n", null)]
    [InlineData("/disk", "0", "2\n", null)]
    [InlineData("/disk", "150GB", null, "")]
    [InlineData("/default", "150GB", "", "")]
    public async Task SizeWithoutFolder_AsksOnATerminal_AndWarnsAScript(
        string donated, string size, string? answer, string? expected)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(
            new DonationsReply { DefaultPath = "/default", Donations = { new DonationInfo { Path = donated } } });
        var result = await daemon.RunAsync(
            new CliRun { IsTerminal = answer is not null, Answers = answer }, ["donate", size]);

        Assert.Equal(expected, daemon.Control.Requests.OfType<DonateRequest>().SingleOrDefault()?.Path);
        Assert.Equal(answer is null, result.Error.Contains("donate SIZE /disk", StringComparison.Ordinal));
    }
}
