using System.Net;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Export.Gateway;

/// <summary>Downloads through a gateway outlast slow and absent nodes, or fail in a way that clients retry.</summary>
public sealed class GatewayInterruptionTests
{
    [Fact]
    public async Task Download_StartsBeforeItsFirstPieceIsComplete_AndOutlastsARestartOfTheHolder()
    {
        await using var network = await GatewayNetwork.StartAsync();
        await network.Holder.AskAsync("limits", "set", "--up", "16kB/s");
        using var received = new MemoryStream();

        await using var body = await network.Client.GetStreamAsync(GatewayNetwork.Weights);
        Assert.InRange(await GatewayNetwork.ReadStatusAsync(network.Gateway, "fetched_bytes"), 1, ModelFolder.MiB - 1);
        await network.Holder.KillAsync();
        await network.Holder.RestartAsync();
        await network.Holder.AskAsync("limits", "set", "--up", "unlimited");
        await body.CopyToAsync(received);

        Assert.Equal(network.Read(GatewayNetwork.Shard), received.ToArray());
    }

    [Fact]
    public async Task Pause_EndsADownloadWithoutAReset_AndShowsLibtorrentNoErrorStatus()
    {
        await using var network = await GatewayNetwork.StartAsync(shardBytes: 30 * ModelFolder.MiB);
        await using var body = await network.Client.GetStreamAsync(GatewayNetwork.Weights);
        using var seed = new HttpRequestMessage(HttpMethod.Get, $"/seed/{network.ModelId}/org--m/config.json");
        seed.Headers.Add("User-Agent", "qBittorrent/4.5.2");
        seed.Headers.Range = new(0, 9);

        await network.Gateway.AskAsync("pause");

        await AssertEndsEarlyAsync(body);
        Assert.Equal(HttpStatusCode.TooManyRequests, await network.GetStatusAsync(GatewayNetwork.Weights));
        using var response = await network.Client.SendAsync(seed, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.PartialContent, response.StatusCode);
        await AssertEndsEarlyAsync(await response.Content.ReadAsStreamAsync());
    }

    private static async Task AssertEndsEarlyAsync(Stream body)
    {
        var error = await Assert.ThrowsAsync<HttpIOException>(() => body.CopyToAsync(Stream.Null));
        Assert.Equal(HttpRequestError.ResponseEnded, error.HttpRequestError);
    }
}
