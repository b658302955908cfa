using Grpc.Core;
using WeightSwarm.Cli.Output;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Output;

/// <summary>Commands that a message suggests work when pasted into a shell.</summary>
public sealed class SuggestedCommandRewriterTests
{
    private static readonly Func<string, bool> _isCommand = word => word is "ls" or "donate" or "service";

    [Theory]
    [InlineData("see `weightswarm ls`", "see `sudo weightswarm --state '/a b' ls`")]
    [InlineData("Next: weightswarm donate 1GB", "Next: sudo weightswarm --state '/a b' donate 1GB")]
    [InlineData("  weightswarm ls", "  sudo weightswarm --state '/a b' ls")]
    [InlineData("'sudo weightswarm ls'", "'sudo weightswarm --state '/a b' ls'")]
    [InlineData("`weightswarm service status`", "`sudo weightswarm service status`")]
    [InlineData("`weightswarm --state /c ls`", "`sudo weightswarm --state /c ls`")]
    [InlineData("`sudo usermod -aG weightswarm ls`", "`sudo usermod -aG weightswarm ls`")]
    [InlineData("Joined 'weightswarm friends'", "Joined 'weightswarm friends'")]
    public void Complete_WithSudoAndStateFolder_AddsEachOnce(string text, string completed)
    {
        var commands = new SuggestedCommandRewriter(_isCommand) { UsesSudo = true, State = "/a b" };
        Assert.Equal(completed, commands.Complete(text));
        Assert.Equal(completed, commands.Complete(completed));
    }

    [Theory]
    [InlineData("keys restore FILE", true)]
    [InlineData("config set hub.fallback URL", true)]
    [InlineData("dashboard on", true)]
    [InlineData("donate SIZE PATH", true)]
    [InlineData("donate 5GB '/mnt/my disk' --take-over", true)]
    [InlineData("add FOLDER", true)]
    [InlineData("adopt org/model", true)]
    [InlineData("config reload", false)]
    [InlineData("dashboard password", false)]
    [InlineData("donate SIZE", false)]
    [InlineData("add ORG/MODEL", false)]
    public void UserOfTheService_GetsSudo_OnlyWhereItIsNeeded(string command, bool needsSudo)
    {
        var commands = new SuggestedCommandRewriter(_ => true) { IsServiceClient = true };
        var completed = $"run `{(needsSudo ? "sudo " : "")}weightswarm {command}`";
        Assert.Equal(completed, commands.Complete($"run `weightswarm {command}`"));
        Assert.Equal(completed, commands.Complete(completed));
    }

    [Fact]
    public void StateFromTheEnvironment_IsNamedOnlyWhereSudoWouldDropIt() => Assert.Equal(
        "`weightswarm ls` or `sudo weightswarm --state /s ls`",
        new SuggestedCommandRewriter(_isCommand) { StateFromEnvironment = "/s" }
            .Complete("`weightswarm ls` or `sudo weightswarm ls`"));

    [Fact]
    public void ProgramThatIsNotOnThePath_IsNamedByItsPath() => Assert.Equal(
        "`/opt/ws/weightswarm ls`",
        new SuggestedCommandRewriter(_isCommand) { ProgramPath = "/opt/ws/weightswarm" }.Complete("`weightswarm ls`"));

    [Fact]
    public async Task CommandInDaemonError_GetsTheCallersStateOption()
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Fail(StatusCode.NotFound, "no such model; see `weightswarm ls`");
        var result = await CliRun.ExecuteAsync("--state", daemon.StateFolder, "show", "m");
        Assert.Contains($"`weightswarm --state {daemon.StateFolder} ls`", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("`sudo chown -R ann: '/a  b'`,")]
    [InlineData("(`weightswarm why org/model`)")]
    [InlineData("'weightswarm show 'a b' --files x';")]
    [InlineData("sudo weightswarm donate 0 '/mnt/my disk'")]
    [InlineData("https://example.org/a/b?key=0123456789")]
    [InlineData("magnet:?xt=urn:btih:0123456789")]
    public void CommandsAndLinks_AreNeverWrapped(string whole) =>
        Assert.Equal(["Try this:", whole], TextWrapper.Wrap($"Try this: {whole}", 10));

    [Fact]
    public async Task Open_OnANarrowTerminal_PrintsTheLinkOnOneLine()
    {
        var link = $"http://127.0.0.1:6892/?key={new string('a', 90)}";
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.ReplyWith(new OpenWebReply { Address = link });
        Assert.Equal($"{link}\n", (await daemon.RunAsync(new CliRun { IsTerminal = true }, ["open", "--print"])).Out);
    }

    [Theory]
    [InlineData(999, "999 B")]
    [InlineData(1_099, "1.0 kB")]
    [InlineData(308_281_344, "308.2 MB")]
    [InlineData(999_999_999_999, "999.9 GB")]
    [InlineData(long.MaxValue, "9.2 EB")]
    public void SuggestedLimit_IsAcceptedAsPrinted(long limit, string printed)
    {
        Assert.Equal(printed, ByteSize.FormatAtMost(limit));
        Assert.True(ByteSize.TryParse(printed, out var bytes) && bytes <= limit);
    }
}
