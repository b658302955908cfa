using System.Net;
using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;

namespace WeightSwarm.IntegrationTests.Export.Gateway;

/// <summary>A node serves a commit while one of its attached files is still arriving.</summary>
public sealed class SlowAttachedFileTests
{
    private const string Model = LabUnderTest.Model, Tokenizer = "tokenizer.json", Small = "vocab.txt";
    private const int TokenizerBytes = 3_000_000;

    [Fact]
    public async Task OnlyTheFilesOwnDownloadWaits_AndItsRetrySucceeds()
    {
        await using var lab = await LabUnderTest.StartAsync();
        var (swarm, port) = (lab.Swarm, ExternalProgram.FindFreePort());
        await lab.ReleaseAsync((LabUnderTest.Weights, 300_000));
        var commit = await lab.ReleaseAsync((Tokenizer, TokenizerBytes), (Small, 100));
        await swarm[0].AskAsync("limits", "set", "--up", "20kB/s");
        await swarm.AddNodesAsync(1, new DaemonStart { Options = ["--gateway-port", $"{port}"] });
        await swarm.JoinAsync([swarm[1]]);
        await lab.WaitForMainAsync(swarm[1], commit);
        using var client = new HttpClient();
        string[] servers = [$"http://127.0.0.1:{port}", $"http://127.0.0.1:{swarm[1].HttpPort}"];

        await Task.WhenAll(servers.SelectMany(url => new[] { AskAsync(url, "main"), AskAsync(url, commit.Commit) }));

        await swarm[0].AskAsync("limits", "set", "--up", "100MB/s");
        foreach (var url in servers)
            Assert.Equal(
                commit.Read(Tokenizer), await client.GetByteArrayAsync($"{url}/{Model}/resolve/main/{Tokenizer}"));

        async Task AskAsync(string url, string revision)
        {
            var (api, files) = ($"{url}/api/models/{Model}", $"{url}/{Model}/resolve/{revision}");
            Assert.Contains(Tokenizer, await client.GetStringAsync($"{api}/tree/{revision}"), StringComparison.Ordinal);
            using var head = await SendAsHfAsync(client, HttpMethod.Head, $"{files}/{Tokenizer}");
            Assert.Equal(TokenizerBytes, head.Content.Headers.ContentLength);
            Assert.Equal(commit.Read(Small), await client.GetByteArrayAsync($"{files}/{Small}"));
            using var early = await SendAsHfAsync(client, HttpMethod.Get, $"{files}/{Tokenizer}");
            Assert.Equal(HttpStatusCode.TooManyRequests, early.StatusCode);

            using var xet = await SendAsHfAsync(client, HttpMethod.Get, $"{api}/xet-read-token/{commit.Commit}");
            Assert.False(xet.Headers.Contains("X-Error-Code"));
            Assert.Contains("HF_HUB_DISABLE_XET=1", await xet.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    private static async Task<HttpResponseMessage> SendAsHfAsync(HttpClient client, HttpMethod method, string url)
    {
        using var request = new HttpRequestMessage(method, url);
        request.Headers.UserAgent.ParseAdd("hf_hub/1.32.0");
        return await client.SendAsync(request);
    }
}
