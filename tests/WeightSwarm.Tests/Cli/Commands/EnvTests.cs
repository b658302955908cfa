using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public class EnvTests
{
    private static readonly StatusReply _status = new()
    {
        Ports = new Ports { Http = 7001 },
        Donations = { Samples.Donation() },
    };

    private readonly SettingsReply _settings = new();
    private CliRun? _run;

    [Fact]
    public async Task Env_WithoutTool_PrintsShellExports()
    {
        var run = await RunAsync(_status, "env");
        Assert.Equal(
            "export HF_ENDPOINT=http://127.0.0.1:7001\nexport HF_HUB_DISABLE_IMPLICIT_TOKEN=1\n" +
            "export HF_HUB_DISABLE_XET=1\n",
            run.Out);
        Assert.Equal("", run.Error);
    }

    [Fact]
    public async Task Env_WithoutADonation_DoesNotAskForOne()
    {
        var run = await RunAsync(new StatusReply { Ports = _status.Ports, NodesKnown = 1 }, "env");
        Assert.Equal("", run.Error);
    }

    [Fact]
    public async Task Env_WithFallbackHub_DoesNotWithholdTheToken()
    {
        var hub = new SettingInfo { Name = "hub.fallback", Value = "https://hub.example" };
        _settings.Settings.Add(hub);
        _run = new CliRun { IsTerminal = true };
        var run = await RunAsync(_status, "env");
        Assert.Equal("export HF_ENDPOINT=http://127.0.0.1:7001\nexport HF_HUB_DISABLE_XET=1\n", run.Out);
        Assert.Contains(hub.Value, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Env_WithTool_PrintsItsConfiguration()
    {
        var run = await RunAsync(_status, "env", "transformers.js", "--json");
        Assert.Equal("""
            {
              "schema": "weightswarm.env/1",
              "url": "http://127.0.0.1:7001",
              "lines": [
                "env.remoteHost = \"http://127.0.0.1:7001/\";"
              ]
            }

            """, run.Out);
    }

    private async Task<CliResult> RunAsync(StatusReply status, params string[] args)
    {
        await using var daemon = await FakeDaemon.StartAsync();
        daemon.Control.Replies = _ =>
            new IMessage[] { daemon.Control.Requests[^1] is StatusRequest ? status : _settings }.ToAsyncEnumerable();
        return await daemon.RunAsync(_run ?? new CliRun(), args);
    }
}
