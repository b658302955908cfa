using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Control.Adding;
using WeightSwarm.Import.Add;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>From the client's scan alone, the daemon decides as <c>add</c> does.</summary>
public sealed class CheckAddTests
{
    [Fact]
    public async Task OnlyANewModel_NeedsANameAndALicence()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1);
        var (folder, other) = (swarm.At("m"), swarm.At("other"));
        ModelFolder.Write(folder, "w.bin", 50_000, seed: 1);
        ModelFolder.Write(other, "w.bin", 60_000, seed: 2);
        using var daemon = await DaemonConnection.OpenAsync(swarm[0].State, () => "", TimeProvider.System, default);

        Assert.Equal("no-name", await CheckAsync(daemon, folder, name: ""));
        Assert.Equal("no-licence", await CheckAsync(daemon, folder, "org/m"));
        Assert.Equal("new", await CheckAsync(daemon, folder, "org/m", "MIT"));

        await swarm.AddAsync(0, folder, "org/m");
        await swarm.WaitForCopiesAsync(swarm[0], "org/m", 1);
        Assert.Equal("known", await CheckAsync(daemon, folder, name: ""));
        Assert.Equal("differs", await CheckAsync(daemon, other, "org/m"));
        await File.WriteAllTextAsync(Path.Combine(other, "README.md"), "---\nlicense: mit\n---\n");
        Assert.Equal("new", await CheckAsync(daemon, other, "org/other"));
    }

    /// <summary>Returns "new", "known" or the error code.</summary>
    private static async Task<string> CheckAsync(DaemonConnection daemon, string path, string name, string licence = "")
    {
        var add = new V1.AddRequest { Path = path, Name = name, Licence = licence, NameUnconfirmed = true };
        var isNew = false;
        try
        {
            await ClientModelScan.CheckAsync(AddRequestMapper.ToPathRequest(add), AskAsync, default);
            return isNew ? "new" : "known";
        }
        catch (RpcException e)
        {
            return DaemonErrorMapper.From(e).CodeName;
        }

        async Task<bool> AskAsync(V1.ClientScan model)
        {
            isNew = (await daemon.Client.CheckAddAsync(new() { Add = add, Model = model }, daemon.Unary())).IsNew;
            return isNew;
        }
    }
}
