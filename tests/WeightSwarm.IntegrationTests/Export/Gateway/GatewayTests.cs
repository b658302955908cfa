using System.Net;
using System.Text.Json;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using static WeightSwarm.IntegrationTests.Export.Gateway.GatewayNetwork;

namespace WeightSwarm.IntegrationTests.Export.Gateway;

/// <summary>The public gateway streams what other members hold, and serves nothing else.</summary>
public sealed class GatewayTests
{
    [Fact]
    public async Task Files_AreStreamedWithoutDonatedSpace_ByNameAndAsAWebSeed()
    {
        await using var network = await StartAsync();
        var weights = network.Read(Shard);

        Assert.Equal(weights, await network.Client.GetByteArrayAsync(Weights));
        foreach (var (first, last) in new[] { (0, 0), (1_048_570, 2_097_160), (3_499_999, 3_499_999) })
            Assert.Equal(weights[first..(last + 1)], await network.GetRangeAsync(Weights, first, last));

        await network.Holder.AskAsync("publish", network.Swarm.At("site"));
        var metainfo = Directory.GetFiles(network.Swarm.At("site"), "*.torrent", SearchOption.AllDirectories)
            .Select(path => Metainfo.Parse(File.ReadAllBytes(path)).Metainfo).OfType<Metainfo>().First();
        var seed = $"/seed/{network.ModelId}/{metainfo.Name}";
        foreach (var file in metainfo.Files)
            Assert.Equal(network.Read(file.Path), await network.Client.GetByteArrayAsync($"{seed}/{file.Path}"));
        var pad = metainfo.Files.Single(file => file.Path == Shard).PadBytes;
        Assert.Equal(new byte[pad], await network.Client.GetByteArrayAsync($"{seed}/.pad/{pad}"));
        Assert.Equal(new byte[10], await network.GetRangeAsync($"{seed}/.pad/{pad}-2", 5, 14));
        foreach (var path in new[] { $"{seed}/.pad/99999999999", $"{seed}/absent", $"{seed}x/{Shard}", seed })
            Assert.Equal(HttpStatusCode.NotFound, await network.GetStatusAsync(path));
        Assert.Equal(0, await Swarm.CountSlicesAsync(network.Gateway));
        using var byId = await network.Client.GetAsync($"{seed}/config.json");
        Assert.Equal("no-cache", $"{byId.Headers.CacheControl}");
        Assert.Contains("Disallow: /\n", await network.Client.GetStringAsync("/robots.txt"), StringComparison.Ordinal);
        Assert.InRange(await ReadStatusAsync(network.Gateway, "sent_bytes"), 2 * weights.Length, long.MaxValue);
        var status = (await CommandLineUnderTest.RunAsync(["--state", network.Gateway.State, "status"])).Output;
        Assert.Matches("Gateway: .* visitor", status);
        Assert.DoesNotMatch("no donated space|nothing donated", status);
    }

    [Fact]
    public async Task HeldFile_IsReadOnce()
    {
        const int Bytes = 80 * ModelFolder.MiB + 5;
        var port = ExternalProgram.FindFreePort();
        // With the real timers, the scrub reads little meanwhile.
        await using var network = new GatewayNetwork(
            await Swarm.StartAsync(
                nodes: 1, copies: 1, start: new() { Options = ["--gateway-port", $"{port}"] }, timings: "real"),
            port);
        await network.Swarm.AddAsync(0, ModelFolder.Create(network.Folder, seed: 1, shards: 2, Bytes), Model);
        await network.WaitForStatusAsync("/org/m/resolve/main/config.json", HttpStatusCode.OK);
        var (weights, before) = (network.Read(Shard), network.Holder.GetBytesRead());

        var received = await network.Client.GetByteArrayAsync(Weights);

        Assert.InRange(network.Holder.GetBytesRead() - before, Bytes, Bytes * 9L / 8);
        Assert.True(weights.AsSpan().SequenceEqual(received));
        Assert.Equal(weights[1_048_570..2_097_161], await network.GetRangeAsync(Weights, 1_048_570, 2_097_160));
    }

    [Fact]
    public async Task Gateway_ServesOnlyDownloads_AndNeverAsksTheFallbackHub()
    {
        // Nothing listens on this port, so a forwarded request would get status 502.
        await using var network = await StartAsync(config: "[hub]\nfallback = \"http://127.0.0.1:9\"\n");
        using var link = new HttpRequestMessage(HttpMethod.Get, "/org/m/resolve/main/config.json");
        link.Headers.Add("Sec-Fetch-Site", "cross-site");
        link.Headers.Add("User-Agent", "Mozilla/5.0");

        using var response = await network.Client.SendAsync(link);

        Assert.Equal(network.Read("config.json"), await response.Content.ReadAsByteArrayAsync());
        Assert.Equal("attachment", response.Content.Headers.ContentDisposition?.DispositionType);
        Assert.Equal("application/octet-stream", response.Content.Headers.ContentType?.MediaType);
        Assert.Contains("sandbox", response.Headers.GetValues("Content-Security-Policy").Single());
        foreach (var path in new[] { "/", "/metrics", "/assets/page.js", "/api/models/org/other", "/a/b/raw/main/c" })
            Assert.Equal(HttpStatusCode.NotFound, await network.GetStatusAsync(path));
        Assert.Equal(HttpStatusCode.Unauthorized, await network.GetStatusAsync("/api/whoami-v2"));
        foreach (var path in new[] { Weights, $"/seed/{network.ModelId}/" })
            Assert.Equal(HttpStatusCode.MethodNotAllowed, await network.GetStatusAsync(path, HttpMethod.Put));
    }

    [Theory]
    [InlineData("name")]
    [InlineData("file hash")]
    [InlineData("withdrawal")]
    [InlineData("private network")]
    public async Task Model_ThatIsNotForVisitors_IsNotFound(string reason)
    {
        await using var network = await StartAsync();
        Assert.Equal(HttpStatusCode.OK, await network.GetStatusAsync(Weights));

        var hash = ModelFolder.ComputeSha256(Path.Combine(network.Folder, Shard));
        if (reason == "name") await network.Gateway.AskAsync("decline", "--name", Model);
        else if (reason == "file hash") await network.Gateway.AskAsync("decline", "--file-hash", hash);
        else if (reason == "withdrawal") await network.Holder.AskAsync("withdraw", Model);
        else
        {
            await network.Gateway.AskAsync("network", "leave", "--yes");
            await network.Gateway.AskAsync("network", "create", "secret", "--private");
            await network.Swarm.AddAsync(1, network.Folder, Model);
        }

        await network.WaitForStatusAsync(Weights, HttpStatusCode.NotFound);
        Assert.Contains("no such model", await (await network.Client.GetAsync($"/seed/{network.ModelId}/"))
            .Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using var listing = JsonDocument.Parse(await network.Client.GetStringAsync("/api/models"));
        Assert.Equal(0, listing.RootElement.GetArrayLength());
    }

    [Fact]
    public async Task DamagedBuffer_IsNeverSent_AndIsFetchedAgain()
    {
        await using var network = await StartAsync();
        await network.Client.GetByteArrayAsync(Weights);
        var buffered = Directory.GetFiles(Path.Combine(network.Gateway.State, "gateway-buffer"));
        Assert.NotEmpty(buffered);

        foreach (var piece in buffered) Damage.Flip(piece, 200_000);

        Assert.Equal(network.Read(Shard), await network.Client.GetByteArrayAsync(Weights));
    }

    [Fact]
    public async Task ManyModels_OfOneHolder_AreServedOneAfterAnother()
    {
        await using var network = await StartAsync();
        var names = Enumerable.Range(0, 10).Select(number => $"small{number}").ToList();
        foreach (var (seed, name) in names.Index())
        {
            ModelFolder.Write(network.Swarm.At(name), "w.bin", 1_000, seed);
            await network.Swarm.AddAsync(0, network.Swarm.At(name), $"org/{name}");
        }
        foreach (var name in names) await network.Swarm.WaitForCopyCountAsync(network.Gateway, $"org/{name}", 1);

        foreach (var name in names)
            Assert.Equal(
                await File.ReadAllBytesAsync(network.Swarm.At(name, "w.bin")),
                await network.Client.GetByteArrayAsync($"/org/{name}/resolve/main/w.bin"));
    }

    [Fact]
    public async Task DamagedPiece_OfAHolder_IsNeverSent()
    {
        await using var network = await StartAsync();

        Damage.Flip(Path.Combine(network.Folder, Shard), 900_000);

        Assert.Equal(HttpStatusCode.TooManyRequests, await network.GetStatusAsync(Weights));
    }

    [Fact]
    public async Task Model_WithoutAnOnlineHolder_Gets429_UnlessTheGatewayHoldsIt()
    {
        await using var network = await StartAsync();
        await network.Client.GetByteArrayAsync("/org/m/resolve/main/config.json");
        await network.Holder.StopAsync();
        var own = $"http://127.0.0.1:{network.Gateway.HttpPort}{Weights}";
        Assert.Equal(HttpStatusCode.TooManyRequests, await network.GetStatusAsync(Weights));
        Assert.Equal(1, await ReadStatusAsync(network.Gateway, "refused_without_data"));
        await network.WaitForStatusAsync(own, HttpStatusCode.TooManyRequests);

        await network.Swarm.AddAsync(1, network.Folder, Model);
        await network.Swarm.WaitUntilHeldAsync(network.Gateway, Model);

        Assert.Equal(network.Read(Shard), await network.Client.GetByteArrayAsync(Weights));
    }

    [Fact]
    public async Task Visitor_WithTooManyDownloads_Gets429_WhileOthersAreServed()
    {
        await using var network = await StartAsync(shardBytes: 30 * ModelFolder.MiB);
        List<HttpResponseMessage> open = [];

        for (var i = 0; i < 33; i++) open.Add(await StartDownloadAsync("45.1.1.1"));
        open.Add(await StartDownloadAsync("45.1.1.1, 45.2.2.2"));

        Assert.All(open[..32], response => Assert.Equal(HttpStatusCode.OK, response.StatusCode));
        Assert.Equal(HttpStatusCode.TooManyRequests, open[32].StatusCode);
        Assert.NotNull(open[32].Headers.RetryAfter);
        Assert.Equal(HttpStatusCode.OK, open[33].StatusCode);
        Assert.Equal(2, await ReadStatusAsync(network.Gateway, "visitors"));
        Assert.Equal(1, await ReadStatusAsync(network.Gateway, "refused_at_limit"));
        open.ForEach(response => response.Dispose());

        async Task<HttpResponseMessage> StartDownloadAsync(string forwardedFor)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, Weights);
            request.Headers.Add("X-Forwarded-For", forwardedFor);
            return await network.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        }
    }

    [Theory]
    [InlineData("gateway")]
    [InlineData("holder")]
    public async Task Visitors_CannotUseUpTheMonthlyCap_OfTheGatewayOrOfAHolder(string capped)
    {
        await using var network = await StartAsync(shardBytes: 12 * ModelFolder.MiB);
        var node = capped == "gateway" ? network.Gateway : network.Holder;
        await node.AskAsync("limits", "set", "--monthly", "8MB");

        var download = network.GetUntilFailureAsync(Weights);
        await network.Swarm.UntilAsync(
            async () => await ReadMonthAsync(node, "outsider_") >= 4_000_000, "half the cap");
        // A piece that arrives just before the holder refuses stays in the buffer, so each attempt wants another.
        var offset = 0;
        await network.Swarm.UntilAsync(
            async () =>
            {
                using var request = new HttpRequestMessage(
                    HttpMethod.Get, "/org/m/resolve/main/model-00002-of-00002.bin");
                request.Headers.Range = new(offset, offset);
                offset += ModelFolder.MiB;
                using var response = await network.Client.SendAsync(request);
                return response.StatusCode
                    == (capped == "gateway" ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.TooManyRequests);
            },
            "the gateway to refuse");
        var until = (await network.Gateway.AskAsync("status")).GetProperty("gateway").GetProperty("share_used_until");
        Assert.Equal(capped == "gateway", until.ValueKind != JsonValueKind.Null);

        Assert.InRange(await ReadMonthAsync(node, ""), 4_000_000, 6_000_000);
        // Members are still served, and the share stays used after a restart.
        await network.Gateway.AskAsync("restore", Model, network.Swarm.At("restored"), "--files", "config.json");
        await network.Gateway.StopAsync();
        if (node.IsRunning) await node.StopAsync();
        await node.RestartAsync();
        Assert.InRange(await ReadMonthAsync(node, "outsider_"), 4_000_000, 6_000_000);
        var received = await download;
        Assert.Equal(network.Read(Shard)[..received.Length], received);
    }

    private static async Task<long> ReadMonthAsync(DaemonProcess node, string kind)
    {
        using var client = new HttpClient();
        var lines = (await client.GetStringAsync($"http://127.0.0.1:{node.HttpPort}/metrics")).Split('\n');
        var name = $"weightswarm_month_{kind}traffic_bytes ";
        return long.Parse(
            lines.Single(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..],
            System.Globalization.CultureInfo.InvariantCulture);
    }
}
