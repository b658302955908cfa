using System.Net;
using System.Net.Sockets;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>Runs the remedies for ports that cannot be opened.</summary>
public sealed class PortRemedyTests
{
    private const string Unavailable = "port-unavailable";

    [RemedyFact(Unavailable)]
    public async Task LocalAndLanPortsInUse_OpenOnceTheyAreFree()
    {
        await using var rig = await RemedyRig.StartAsync();
        using TcpListener local = new(IPAddress.Loopback, 0), lan = new(IPAddress.Loopback, 0);
        local.Start();
        lan.Start();
        var port = ((IPEndPoint)local.LocalEndpoint).Port;
        string[] options = ["--lan-port", $"{((IPEndPoint)lan.LocalEndpoint).Port}"];
        await rig.RestartAsync(start: rig.Start with { HttpPort = port, Options = options });

        var problems = ReportedProblem.ReadAll((await rig.Node.RunAsync("doctor")).Json)
            .Where(problem => problem.Name == Unavailable).ToList();
        Assert.Equal(["network.http-port", "network.lan-port"], problems.Select(problem => problem.About).Order());
        (await rig.Node.RunAsync("open")).Failed(1, "setup", "network.http-port");
        local.Stop();
        lan.Stop();

        await rig.AssertResolvedAsync(problems[0]);
        using var client = new HttpClient();
        using var reply = await client.GetAsync(new Uri($"http://127.0.0.1:{port}/healthz"));
        Assert.True(reply.IsSuccessStatusCode);
    }

    [RemedyFact(Unavailable)]
    public async Task DashboardAddressAndPasswordFile_AreUsedOnceTheyAppear()
    {
        await using var rig = await RemedyRig.StartAsync(isOffline: true);
        var (file, secret) = (rig.Swarm.At("weightswarm.toml"), rig.Swarm.At("secret"));
        var text = $"[dashboard]\nlisten = '100.64.0.5:6894'\npassword-file = '{secret}'\n";
        await rig.RestartAsync(() => File.WriteAllTextAsync(file, text), rig.Start with { Config = file });
        var problem = await rig.WaitForAsync(Unavailable);

        await rig.Node.AskAsync("dashboard", "on");
        Assert.Equal(text, await File.ReadAllTextAsync(file));
        await rig.Machine.MustAsync("ip", "address", "add", "100.64.0.5/32", "dev", "lo");
        await File.WriteAllTextAsync(secret, "a long password");

        await rig.AssertResolvedAsync(problem);
        var dashboard = await rig.Node.AskAsync("dashboard");
        Assert.Equal("100.64.0.5:6894", dashboard.GetProperty("listen").GetString());
        Assert.True(dashboard.GetProperty("has_password").GetBoolean());
    }

    [RemedyFact(Unavailable)]
    public async Task PrivilegedDashboardPort_ConfigSet_KeepsTheAddress()
    {
        await using var rig = await RemedyRig.StartAsync(isOffline: true);
        var file = rig.Swarm.At("weightswarm.toml");
        await rig.RestartAsync(
            () => File.WriteAllTextAsync(file, "dashboard.listen = '127.0.0.1:80'\n"),
            new DaemonStart { Config = file, Wrapper = [.. rig.Machine.Wrapper, .. WithoutLowPorts] });
        var problem = await rig.WaitForAsync(Unavailable);

        await rig.RunAsync(problem.Command);

        await rig.AssertResolvedAsync(problem);
        Assert.Equal("127.0.0.1:6894", (await rig.Node.AskAsync("dashboard")).GetProperty("listen").GetString());
    }

    [RemedyFact("daemon-down")]
    public async Task PrivilegedGossipPort_ConfigSet_WorksWithoutTheDaemon()
    {
        await using var rig = await RemedyRig.StartAsync(isOffline: true);
        await rig.Node.StopAsync();
        var file = rig.Swarm.At("weightswarm.toml");
        await File.WriteAllTextAsync(file, "network.gossip-port = 80\n");
        var start = await RunResult.RunAsync(rig.Machine.Wrapper[0],
        [
            .. rig.Machine.Wrapper[1..], .. WithoutLowPorts, "weightswarm", "--state", rig.State, "--json", "daemon",
            "--listen", "127.0.0.1", "--config", file,
        ]);
        start.Failed(1, "setup", "network.gossip-port = 80");
        var problem = await rig.WaitForAsync("daemon-down");

        await rig.RunAsync(problem.Command);

        Assert.Equal("network.gossip-port = 6890\n", await File.ReadAllTextAsync(file));
    }

    private static string[] WithoutLowPorts => ["setpriv", "--bounding-set=-net_bind_service"];
}
