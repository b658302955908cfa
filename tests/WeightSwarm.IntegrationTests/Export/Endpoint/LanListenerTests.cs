using System.Net;
using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>The LAN port serves models and nothing else.</summary>
public sealed class LanListenerTests
{
    private const string Weights = "/org/m/resolve/main/w.bin";

    [Fact]
    public async Task LanPort_ServesOnlyModels_AndOnlyToLocalHostNames()
    {
        await using var swarm = await Swarm.StartAsync(
            nodes: 1, copies: 1, start: new DaemonStart { Options = ["--lan-port", "0"] });
        var weights = ModelFolder.Write(swarm.At("model"), "w.bin", 300_000, seed: 1);
        await swarm.AddAsync(0, swarm.At("model"), "org/m");
        string GetPort() => Regex.Match(swarm[0].Log, @"local network on port (\d+)").Groups[1].Value;
        await swarm.UntilAsync(() => Task.FromResult(GetPort().Length > 0), "the port to be logged");
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{GetPort()}") };

        client.DefaultRequestHeaders.Host = "nas.local";
        Assert.Equal(await File.ReadAllBytesAsync(weights), await client.GetByteArrayAsync(Weights));
        foreach (var page in (string[])["/", "/metrics", "/assets/page.js"])
            Assert.Equal(HttpStatusCode.NotFound, await GetStatusAsync(client, page));
        client.DefaultRequestHeaders.Host = "nas.example.com";
        Assert.Equal(HttpStatusCode.MisdirectedRequest, await GetStatusAsync(client, Weights));
    }

    private static async Task<HttpStatusCode> GetStatusAsync(HttpClient client, string path)
    {
        using var response = await client.GetAsync(path);
        return response.StatusCode;
    }
}
