using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Cli;

/// <summary>Nodes in other state folders read the default node's configuration file, but never change it.</summary>
public sealed class SecondStateFolderTests : IDisposable
{
    private const string First = ".local/state/weightswarm", Shared = """
        catalogue.delete-withdrawn = true
        dashboard.hosts = ["a.example"]
        limits.upload = "3 MB/s"
        [[donations]]
        size = "7MB"
        """;

    private readonly WorkFolder _home = new();

    public SecondStateFolderTests()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(SharedFile)!);
        File.WriteAllText(SharedFile, Shared);
    }

    private string SharedFile => _home.At(".config", "weightswarm", "weightswarm.toml");

    private string[] Variables =>
        ["--unset=WEIGHTSWARM_CONFIG", "--unset=XDG_CONFIG_HOME", "--unset=XDG_STATE_HOME", $"HOME={_home.At()}"];

    public void Dispose() => _home.Dispose();

    [Fact]
    public async Task Changes_StayWithTheirNode_AndItsBackupHasAllSettings()
    {
        await RunAsync("second", "config set relay.rate 5MB/s");
        await using var second = await DaemonProcess.StartAsync(
            _home.At("second"), new DaemonStart { Wrapper = ["env", .. Variables] });
        await RunAsync("second", "config set dashboard.hosts --add b.example");
        await RunAsync("second", "config unset catalogue.delete-withdrawn");
        await AssertSettingsAsync("second");

        await RunAsync("second", $"keys backup {_home.At()}");
        await RunAsync("spare", $"keys restore {_home.At()}");

        Assert.Equal(Shared, await File.ReadAllTextAsync(SharedFile));
        Assert.Equal("true", await RunAsync(First, "config get catalogue.delete-withdrawn"));
        File.Delete(SharedFile);
        await AssertSettingsAsync("spare");
    }

    private async Task AssertSettingsAsync(string state)
    {
        Assert.Equal("5MB/s", await RunAsync(state, "config get relay.rate"));
        Assert.Equal("a.example, b.example", await RunAsync(state, "config get dashboard.hosts"));
        Assert.Equal("false", await RunAsync(state, "config get catalogue.delete-withdrawn"));
        Assert.Equal("3 MB/s", await RunAsync(state, "config get limits.upload"));
        Assert.Equal("7MB", await RunAsync(state, "config get donations.size"));
    }

    private async Task<string> RunAsync(string state, string command)
    {
        var result = await RunResult.RunAsync(
            "env", [.. Variables, ProgramUnderTest.Path, "--state", _home.At(state), .. command.Split(' ')]);
        return result.Succeeded().Output.Trim();
    }
}
