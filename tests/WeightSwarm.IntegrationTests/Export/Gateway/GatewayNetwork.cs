using System.Net;
using System.Net.Http.Headers;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Export.Gateway;

/// <summary>A holder with one model, and a member that donates nothing and runs the gateway.</summary>
internal sealed class GatewayNetwork(Swarm swarm, int port) : IAsyncDisposable
{
    public const string Model = "org/m", Shard = "model-00001-of-00002.bin", Weights = $"/org/m/resolve/main/{Shard}";

    public Swarm Swarm => swarm;

    public DaemonProcess Holder => swarm[0];

    public DaemonProcess Gateway => swarm[1];

    public HttpClient Client { get; } = new() { BaseAddress = new Uri($"http://127.0.0.1:{port}") };

    public string Folder => swarm.At("model");

    public string ModelId { get; private set; } = "";

    public static async Task<GatewayNetwork> StartAsync(int shardBytes = 3_500_000, string config = "")
    {
        var network = new GatewayNetwork(await Swarm.StartAsync(nodes: 1, copies: 1), ExternalProgram.FindFreePort());
        try
        {
            await network.PrepareAsync(shardBytes, config);
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns one of the gateway's numbers in <c>status</c>.</summary>
    public static async Task<long> ReadStatusAsync(DaemonProcess node, string name) =>
        (await node.AskAsync("status")).GetProperty("gateway").GetProperty(name).GetInt64();

    public byte[] Read(string path) => File.ReadAllBytes(Path.Combine(Folder, path));

    public async Task<HttpStatusCode> GetStatusAsync(string path, HttpMethod? method = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, path);
        using var response = await Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return response.StatusCode;
    }

    public Task WaitForStatusAsync(string path, HttpStatusCode status) =>
        swarm.UntilAsync(async () => await GetStatusAsync(path) == status, $"status {status} for {path}");

    public async Task<byte[]> GetRangeAsync(string path, long first, long last)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.Range = new RangeHeaderValue(first, last);
        using var response = await Client.SendAsync(request);
        Assert.Equal(HttpStatusCode.PartialContent, response.StatusCode);
        return await response.Content.ReadAsByteArrayAsync();
    }

    /// <summary>Downloads a file; returns what arrived before any error.</summary>
    public async Task<byte[]> GetUntilFailureAsync(string path)
    {
        using var received = new MemoryStream();
        try
        {
            await using var body = await Client.GetStreamAsync(path);
            await body.CopyToAsync(received);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            // The caller checks how much arrived.
        }
        return received.ToArray();
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await swarm.DisposeAsync();
    }

    private async Task PrepareAsync(int shardBytes, string config)
    {
        await File.WriteAllTextAsync(swarm.At("config.toml"), config);
        await swarm.AddNodesAsync(
            1, new DaemonStart { Options = ["--gateway-port", $"{port}"], Config = swarm.At("config.toml") });
        await swarm.JoinAsync([Gateway]);
        ModelFolder.Create(Folder, seed: 1, shards: 2, shardBytes);
        await swarm.AddAsync(0, Folder, Model);
        await swarm.WaitForCopyCountAsync(Gateway, Model, 1);
        ModelId = Assert.Single(await Gateway.ListAsync("info_hash_v2")).Split(' ')[1];
    }
}
