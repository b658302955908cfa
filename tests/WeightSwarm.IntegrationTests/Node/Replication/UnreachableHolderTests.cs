using System.Net;
using System.Text.Json;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>Reports of nodes behind NAT that have no path to each other.</summary>
public sealed class UnreachableHolderTests
{
    private const string Model = "org/model", Ports = "6890 (TCP) and 6891 (TCP and UDP)";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    [NamespaceFact]
    [Trait("takes", "long")]
    public async Task HolderBehindNat_WithoutRelay_IsReported_AndItsModelIsNotSafe()
    {
        using var work = new WorkFolder();
        await using var internet = new NatInternet();
        await File.WriteAllTextAsync(work.At("server.toml"), "[relay]\nenabled = false\n");
        await using var server = await DaemonProcess.StartAsync(
            work.At("server"), await internet.AddServerAsync(0) with { Config = work.At("server.toml") });
        await using var holder = await DaemonProcess.StartAsync(work.At("holder"), await internet.AddHomeAsync(1));
        await using var other = await DaemonProcess.StartAsync(
            work.At("other"), await internet.AddHomeAsync(2, symmetric: true));
        var invite = await CreateNetworkAsync(server);
        foreach (var node in new[] { holder, other }) await node.AskAsync("network", "join", invite);
        await Eventually.True(
            async () => (await server.RunAsync("network", "curator", "add", holder.Id)).ExitCode == 0, _timeout,
            () => $"the founder does not know the holder\n{holder.LogTail}");
        await holder.WaitUntilCuratorAsync();
        var folder = ModelFolder.Create(work.At("model"), seed: 1, shards: 1, ModelFolder.MiB);
        await holder.AskAsync("add", folder, "--name", Model, "--licence", "MIT");

        await WaitForHealthAsync(server, "risk", "safe");
        await WaitForHealthAsync(other, "risk", "unreachable");
        // A holder that is taken for offline gives the same risk, but no advice on ports.
        await Eventually.True(
            async () => (await other.RunAsync("health")).Output.Contains("\"no-path\"", StringComparison.Ordinal),
            _timeout, () => $"the holder is not reported as lacking a path\n{other.LogTail}");
        foreach (var command in new[] { new[] { "health" }, ["why", Model], ["status"], ["doctor"] })
        {
            var text = await ReadTextAsync(other, command);
            Assert.Contains(holder.Id[..12], text, StringComparison.Ordinal);
            Assert.True(text.Contains(Ports, StringComparison.Ordinal), text);
        }

        await other.AskAsync("donate", "50MB", work.At("donation"));
        await server.AskAsync("network", "set", "--copies", "2");
        await WaitForHealthAsync(holder, "stalled_by", "no-path");
        Assert.Contains("cannot reach any copy", await ReadTextAsync(holder, "why", Model), StringComparison.Ordinal);
    }

    [NamespaceFact]
    public async Task NodesBehindNat_ThatCannotConnect_ReportThePortsToForward()
    {
        using var work = new WorkFolder();
        await using var internet = new NatInternet();
        await using var founder = await DaemonProcess.StartAsync(work.At("founder"), await internet.AddHomeAsync(0));
        await using var guest = await DaemonProcess.StartAsync(work.At("guest"), await internet.AddHomeAsync(1));
        await guest.RunAsync("network", "join", await CreateNetworkAsync(founder));

        foreach (var node in new[] { founder, guest })
            foreach (var command in new[] { "status", "health", "doctor" })
                Assert.Contains(Ports, await ReadTextAsync(node, command), StringComparison.Ordinal);
    }

    /// <summary>Creates a network on site 0, and returns an invite with that site's public address.</summary>
    private static async Task<string> CreateNetworkAsync(DaemonProcess founder)
    {
        var created = await founder.AskAsync("network", "create", "test", "--copies", "1", "--pace", "drill");
        var id = created.GetProperty("network").GetProperty("network_id").GetString()!;
        Assert.True(NetworkId.TryParse(id, out var network), id);
        return new NetworkInvite(network, [new IPEndPoint(IPAddress.Parse(NatInternet.GetPublicAddress(0)), 6890)])
            .ToString();
    }

    private static async Task<string> ReadTextAsync(DaemonProcess node, params string[] command) =>
        (await CommandLineUnderTest.RunAsync(["--state", node.State, .. command])).Output;

    private static Task WaitForHealthAsync(DaemonProcess node, string field, string expected)
    {
        JsonElement health = default;
        return Eventually.True(
            async () => (health = (await node.RunAsync("health")).Json).GetProperty("models").EnumerateArray()
                .Any(model => model.TryGetProperty(field, out var value) && value.GetString() == expected),
            _timeout, () => $"{field} is not {expected}: {health}\n{node.LogTail}");
    }
}
