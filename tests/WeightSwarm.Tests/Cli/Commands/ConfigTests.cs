using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Settings;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

/// <summary><c>config</c> with and without a daemon, and the sample file it prints.</summary>
public sealed class ConfigTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-config-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Sample_IsValid_AsPrintedAndUncommented(bool isUncommented)
    {
        var text = SampleConfig.Generate();
        // Comments have a space after the '#'; commented-out settings do not.
        if (isUncommented)
            text = string.Join('\n', text.Split('\n').Select(line => line is ['#', not ' ', ..] ? line[1..] : line));
        var settings = Read(text);
        Assert.Empty(settings.Errors.Select(fault => $"{fault}"));
        Assert.Equal(isUncommented ? SettingTable.All.Length : 0, settings.Values.Count);
    }

    [Fact]
    public async Task Check_InvalidFile_ReportsAllErrors()
    {
        var path = Write("[limits]\nupload = 3\ndownload = x\n");
        var result = await CliRun.ExecuteAsync("--state", _folder, "config", "check", path);
        Assert.Equal(2, result.Code);
        Assert.StartsWith($"{path}:2: limits.upload: '3' is not a rate", result.Out, StringComparison.Ordinal);
        Assert.Contains($"{path}:3: text must be quoted", result.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[hub]\nproxy = 'http://anna:secret@proxy:3128'\n")]
    [InlineData("[hub]\nproxy = 'http://anna:secret#/@proxy:3128'\n")]
    [InlineData("[hub]\nproxy = 'anna:secret@proxy:3128'\n")]
    [InlineData("[hub]\nproxi = 'http://anna:secret@proxy:3128'\n")]
    [InlineData("[notify]\nto = ['anna@example.org', 'https://anna:secret@example.org/hook']\n")]
    public void PasswordsInUrls_AreNeverShown(string file)
    {
        var shown = $"{SettingMapper.Map(Read(file))}";

        Assert.Contains("anna:***@", shown, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_ValidFile_ReportsNoErrors()
    {
        var path = Write("[limits]\nupload = '3 MB/s'\n");
        Assert.Equal(
            new CliResult(0, $"{path}: no errors\n", ""),
            await CliRun.ExecuteAsync("--state", _folder, "config", "check", path));
    }

    [Fact]
    public async Task Show_WithoutDaemon_PrintsStartupSettings()
    {
        var path = Write("[limits]\nupload = '3 MB/s'\n");
        var result = await CliRun.ExecuteAsync("--state", _folder, "config", "show", "--config", path);
        Assert.Equal(0, result.Code);
        Assert.Contains("the settings that a daemon would start with", result.Out, StringComparison.Ordinal);
        Assert.Matches($@"limits\.upload +3 MB/s +{path}:2", result.Out);
        Assert.Matches(@"network\.gossip-port +6890 +default", result.Out);
    }

    [Fact]
    public async Task Show_WithDaemon_PrintsOverridesAndPendingValues()
    {
        var reply = new SettingsReply
        {
            File = "/f",
            HasFile = true,
            Settings =
            {
                new SettingInfo
                {
                    Name = "limits.upload", Value = "2.0 MB/s", Source = "command", Place = "weightswarm limits set",
                    Overruled = new SettingWritten { Value = "5 MB/s", Place = "/f:2" },
                },
                new SettingInfo
                {
                    Name = "network.http-port", Value = "6892", Source = "default", Place = "default",
                    Restart = new SettingWritten { Value = "80", Place = "/f:4" },
                },
            },
        };
        var result = await FakeDaemon.Run(reply, "config");
        Assert.Contains("weightswarm limits set; overrides 5 MB/s (/f:2)", result.Out, StringComparison.Ordinal);
        Assert.Contains("default; after a restart 80 (/f:4)", result.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Daemon_WithSeveralErrors_ReportsAllAndDoesNotStart()
    {
        var path = Write("[limits]\nupload = 3\n[network]\nhttp-port = -1\n");
        var run = new CliRun { Daemon = (_, _) => throw new InvalidOperationException("the daemon was started") };
        var result = await run.RunAsync(["--state", _folder, "daemon", "--config", path, "--listen", "a/b"]);
        Assert.Equal(2, result.Code);
        Assert.StartsWith("weightswarm: 3 settings are invalid\n", result.Error, StringComparison.Ordinal);
        Assert.Equal(4, result.Error.TrimEnd().Split('\n').Length);
    }

    private string Write(string text)
    {
        var path = Path.Combine(_folder, "weightswarm.toml");
        File.WriteAllText(path, text);
        return path;
    }

    private NodeSettings Read(string text) =>
        NodeSettings.Read(DaemonConfigSources.Empty with { File = Write(text), IsExplicit = true });
}
