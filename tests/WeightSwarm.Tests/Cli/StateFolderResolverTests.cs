using WeightSwarm.Cli;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Cli;

public class StateFolderResolverTests
{
    [Theory]
    [InlineData("/opt/s", "/e", "/x", "/h", true, "/opt/s")]
    [InlineData(null, "/e", "/x", "/h", true, "/e")]
    [InlineData(null, null, "/x", "/h", true, "/var/lib/weightswarm")]
    [InlineData(null, null, "/x", "/h", false, "/x/weightswarm")]
    [InlineData(null, null, "relative", "/h", false, "/h/.local/state/weightswarm")]
    [InlineData(null, null, null, "/h", false, "/h/.local/state/weightswarm")]
    [InlineData(null, "", null, "/h", false, "/h/.local/state/weightswarm")]
    public void Resolve_FollowsPrecedenceOrder(
        string? option, string? variable, string? xdg, string? home, bool isRoot, string expected)
    {
        var variables = new Dictionary<string, string?>
        {
            ["WEIGHTSWARM_STATE"] = variable,
            ["XDG_STATE_HOME"] = xdg,
            ["HOME"] = home,
        };
        Assert.Equal(expected, StateFolderResolver.Resolve(option, variables.GetValueOrDefault, isRoot));
    }

    [Theory]
    [InlineData(null, null, false, "", "/h/.local/state/weightswarm")]
    [InlineData(null, null, false, "/var/lib/weightswarm", "/var/lib/weightswarm")]
    [InlineData(null, null, false, "/var/lib/weightswarm /h/.local/state/weightswarm", "/h/.local/state/weightswarm")]
    [InlineData("/opt/s", null, false, "/var/lib/weightswarm", "/opt/s")]
    [InlineData(null, "/e", false, "/var/lib/weightswarm", "/e")]
    [InlineData(null, null, true, "", "/var/lib/weightswarm")]
    public void ResolveForClient_WithoutUserFolder_FallsBackToSystemService(
        string? option, string? variable, bool isRoot, string folders, string expected)
    {
        var variables = new Dictionary<string, string?> { ["WEIGHTSWARM_STATE"] = variable, ["HOME"] = "/h" };
        Assert.Equal(expected, StateFolderResolver.ResolveForClient(
            option, variables.GetValueOrDefault, isRoot, folders.Split(' ').Contains));
    }

    [Fact]
    public async Task Folder_CountsAsUsed_OnlyOnceADaemonHasStartedThere()
    {
        var home = Directory.CreateTempSubdirectory();
        var state = Path.Combine(home.FullName, "state");
        foreach (var (starts, isUsed) in new[] { (false, false), (false, false), (true, true), (false, true) })
        {
            var run = new CliRun
            {
                Daemon = (options, _) =>
                {
                    Directory.CreateDirectory(options.StateFolder);
                    return starts ? Task.FromResult(0) : throw new DaemonSetupException("the port is in use");
                },
            };
            await run.RunAsync(["--state", state, "daemon"]);
            Assert.Equal(isUsed, StateFolderResolver.IsUsed(state));
        }
        home.Delete(recursive: true);
    }

    [Fact]
    public void Resolve_WithoutHome_RequiresStateOption()
    {
        var error = Assert.Throws<CommandException>(() => StateFolderResolver.Resolve(null, _ => null, isRoot: false));
        Assert.Equal(ExitCode.Usage, error.ExitCode);
        Assert.Contains("--state", error.Message, StringComparison.Ordinal);
    }
}
