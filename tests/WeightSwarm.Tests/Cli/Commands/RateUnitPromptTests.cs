using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public sealed class RateUnitPromptTests
{
    [Theory]
    [InlineData("20 Mb/s", null, 20_000_000, "20Mbps")]
    [InlineData("500Kb/s", null, 500_000, "500kbps")]
    [InlineData("0.5gb", null, 500_000_000, "0.5Gbps")]
    [InlineData("20 MB/s", null, 20_000_000, null)]
    [InlineData("20 Mbit/s", "", 2_500_000, null)]
    [InlineData("20 Mb/s", "\nb\n1\n", 2_500_000, null)]
    [InlineData("8 mib/s", "bits\n", 1_048_576, null)]
    [InlineData("20 mb/s", "2\n", 20_000_000, null)]
    public async Task SmallB_AsksOnATerminal_AndWarnsAScript(string rate, string? answer, int bytes, string? spelling)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new LimitsReply());
        var result = await daemon.RunAsync(
            new CliRun { IsTerminal = answer is not null, Answers = answer }, ["limits", "set", "--up", rate]);

        Assert.Equal((ulong)bytes, daemon.Control.Requests.OfType<SetLimitsRequest>().Single().Up);
        if (spelling is null) Assert.DoesNotContain("Warning", result.Error, StringComparison.Ordinal);
        else Assert.Contains(spelling, result.Error, StringComparison.Ordinal);
    }
}
