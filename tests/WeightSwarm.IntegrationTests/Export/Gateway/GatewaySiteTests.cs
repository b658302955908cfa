using System.Net;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.IntegrationTests.Web;

namespace WeightSwarm.IntegrationTests.Export.Gateway;

/// <summary>A site that is published on one node, with the gateway on another behind the manual's nginx.</summary>
public sealed class GatewaySiteTests
{
    [Fact]
    public async Task Publish_TestsTheGateway_AndLinksOnlyToWhatItServes()
    {
        await using var network = await GatewayNetwork.StartAsync(shardBytes: 1_000);
        var port = ExternalProgram.FindFreePort();
        var block = GatewayInternet.ManualNginxBlock
            .Replace("6895", $"{network.Client.BaseAddress!.Port}", StringComparison.Ordinal);
        await using var nginx = await Nginx.StartAsync(
            network.Swarm.At("nginx"),
            $"server {{ listen 127.0.0.1:{port}; location / {{ return 200 welcome; }} {block} }}");
        var url = $"http://127.0.0.1:{port}/gateway";
        var page = network.Swarm.At("site", "models", network.ModelId, "index.html");

        await PublishAsync($"http://127.0.0.1:{port}", "another kind of server");
        await PublishAsync(url, problem: null);
        Assert.Contains($"{url}/seed/", await File.ReadAllTextAsync(page));
        // Decoded, this would name the branch main and its file config.json.
        Assert.Equal(HttpStatusCode.NotFound, await network.GetStatusAsync($"{url}/org/m/resolve/main%2Fconfig.json"));

        await network.Gateway.AskAsync("decline", "--name", GatewayNetwork.Model);
        await PublishAsync(url, $"cannot get with a browser or hf: {GatewayNetwork.Model}");
        Assert.DoesNotContain($"{port}/gateway", Uri.UnescapeDataString(await File.ReadAllTextAsync(page)));

        await network.Gateway.StopAsync();
        Assert.Equal(HttpStatusCode.TooManyRequests, await network.GetStatusAsync(url + GatewayNetwork.Weights));
        await PublishAsync($"{network.Client.BaseAddress}", "test download");

        // On a busy machine, a request of publish can time out.
        Task PublishAsync(string gateway, string? problem) => network.Swarm.UntilAsync(
            async () =>
            {
                var reply = await network.Holder.AskAsync("publish", network.Swarm.At("site"), "--gateway", gateway);
                if (!reply.TryGetProperty("gateway_problems", out var found)) return problem is null;
                return problem is not null && $"{found}".Contains(problem, StringComparison.Ordinal);
            },
            $"publish to report {problem ?? "nothing"}");
    }
}
