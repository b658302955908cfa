using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli;

public sealed class DaemonVersionTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("0.7.9")]
    public async Task OlderDaemon_GetsNoRequest_ButDoctorStillExaminesIt(string? version)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.Version = version;
        daemon.ReplyWith(new StatusReply { Version = "0.7.0" });

        var refused = await daemon.RunAsync("--json", "add", "org/model", "--exclude", "secret/", "--yes");

        Assert.Equal((1, 0), (refused.Code, daemon.Control.Requests.Count));
        Assert.Contains("old-daemon", refused.Out + refused.Error, StringComparison.Ordinal);
        // This daemon is not the system service, so restarting that would not help.
        Assert.Contains("start it as you did before", refused.Out + refused.Error, StringComparison.Ordinal);
        Assert.Contains("(old-daemon)", (await daemon.RunAsync("doctor")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task DaemonOfTheSameOrALaterMinorVersion_IsUsed(int ahead)
    {
        var own = Version.Parse(DaemonVersion.Text);
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.Version = $"{new Version(own.Major, own.Minor + ahead, 0)}";
        daemon.ReplyWith(new DonationsReply());

        Assert.Equal(0, (await daemon.RunAsync("donations")).Code);
    }
}
