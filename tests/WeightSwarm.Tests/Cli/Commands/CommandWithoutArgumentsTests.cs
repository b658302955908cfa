using Grpc.Core;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary>Commands run without arguments show the current state.</summary>
public sealed class CommandWithoutArgumentsTests
{
    [Fact]
    public async Task Donate_WithoutArguments_ShowsDonationsAndHints()
    {
        var reply = new DonationsReply { Donations = { new DonationInfo { Path = "/mnt/my disk", State = "ok" } } };
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        var result = await daemon.RunAsync("donate");
        Assert.IsType<DonationsRequest>(Assert.Single(daemon.Control.Requests));
        Assert.Equal(0, result.Code);
        Assert.Equal((await daemon.RunAsync("donations")).Out, result.Out);
        Assert.Contains("weightswarm donate SIZE '/mnt/my disk'\n", result.Error, StringComparison.Ordinal);
        Assert.Contains("weightswarm donate 0 '/mnt/my disk'\n", result.Error, StringComparison.Ordinal);
        Assert.Empty((await daemon.RunAsync("donate", "--json")).Error);
    }

    [Fact]
    public async Task Donate_DeadlineWithoutSize_IsUsageError()
    {
        var result = await CliRun.ExecuteAsync("donate", "--deadline", "7d");
        Assert.Equal(2, result.Code);
        Assert.Contains("--deadline requires SIZE", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Network_WithoutArguments_ShowsNetworkAndNextSteps()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new NetworkReply
        {
            Network = new NetworkInfo { NetworkId = "abc", Name = "home", CharterKnown = true, Founder = true },
        });
        var result = await daemon.RunAsync("network");
        Assert.Equal((await daemon.RunAsync("network", "show")).Out, result.Out);
        Assert.Contains("weightswarm invite", result.Error, StringComparison.Ordinal);
        Assert.Contains("weightswarm network curator add NODE", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Network_WithoutNetwork_ExplainsHowToCreateOne()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Fail(
            StatusCode.FailedPrecondition, "none", ("weightswarm-exit", "5"), ("weightswarm-code", "no-network"));
        var result = await daemon.RunAsync("network");
        Assert.Equal((0, ""), (result.Code, result.Error));
        Assert.Contains("weightswarm network create NAME", result.Out, StringComparison.Ordinal);
        Assert.Contains(
            "\"network\": null", (await daemon.RunAsync("network", "--json")).Out, StringComparison.Ordinal);
        Assert.Equal(5, (await daemon.RunAsync("network", "show")).Code);
    }
}
