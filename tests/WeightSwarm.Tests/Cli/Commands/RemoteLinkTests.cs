using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>open</c> prints the link that works where its user is.</summary>
public sealed class RemoteLinkTests
{
    private const string Local = "http://127.0.0.1:6892/?key=1.a", Remote = "http://192.0.2.9:6894/?key=1.a";

    [Theory]
    [InlineData("DISPLAY", ":0", Local)]
    [InlineData("TERM", "linux", Remote)]
    [InlineData("SSH_CONNECTION", "192.0.2.7 5000 192.0.2.9 22", Remote)]
    [InlineData("WEIGHTSWARM_CONTAINER", "1", Remote)]
    public async Task WithRemoteAccess_OnlyADesktopGetsTheLocalLink(string variable, string value, string link)
    {
        var run = await RunAsync(new OpenWebReply { Address = Local, RemoteAddress = Remote }, variable, value);
        Assert.Equal($"{link}\n", run.Out);
        Assert.DoesNotContain("ssh -N", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task InAContainerWithoutRemoteAccess_ExplainsHowToTurnItOn()
    {
        var run = await RunAsync(new OpenWebReply { Address = Local, Access = new() }, "WEIGHTSWARM_CONTAINER", "1");
        foreach (var text in new[] { "only inside the container", "DASHBOARD_LISTEN=6894", "dashboard password" })
            Assert.Contains(text, run.Error, StringComparison.Ordinal);
    }

    private static async Task<CliResult> RunAsync(OpenWebReply reply, string variable, string value)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(reply);
        return await daemon.RunAsync(new CliRun { Variables = { [variable] = value } }, ["open"]);
    }
}
