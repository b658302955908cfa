using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli.Commands;

public class EnvTests
{
    private static readonly StatusReply _status = new() { Ports = new Ports { Http = 7001 } };

    [Fact]
    public async Task Env_WithoutTool_PrintsShellExports()
    {
        var run = await FakeDaemon.Run(_status, "env");
        Assert.Equal("export HF_ENDPOINT=http://127.0.0.1:7001\nexport HF_HUB_DISABLE_IMPLICIT_TOKEN=1\n", run.Out);
    }

    [Fact]
    public async Task Env_WithTool_PrintsItsConfiguration()
    {
        var run = await FakeDaemon.Run(_status, "env", "transformers.js", "--json");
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
}
