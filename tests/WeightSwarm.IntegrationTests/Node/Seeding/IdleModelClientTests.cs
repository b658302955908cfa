using System.Diagnostics;
using System.Net;
using System.Text;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.IntegrationTests.Node.FaultInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Support.Clients;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Seeding;

/// <summary>
/// Stock clients download idle models whose shards have equal sizes. Each client has its own model, so that none finds
/// a torrent that was loaded for another. To test another version of a client, put it first in <c>PATH</c>.
/// </summary>
[Trait("takes", "long")]
[Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
public sealed class IdleModelClientTests(ITestOutputHelper output) : IDisposable
{
    private const int Holder = 0, DhtMachine = 1, FirstClient = 2;

    private readonly WorkFolder _work = new();

    public void Dispose() => _work.Dispose();

    [NamespaceFact]
    public async Task StockClients_WithOnlyTheDht_DownloadUnderEveryHash()
    {
        // rtorrent 0.9.8 misreads the addresses in DHT replies.
        (string Client, string Form)[] cases =
        [
            ("transmission", "v1"), ("aria2", "v1"),
            ("qbittorrent", "hybrid"), ("qbittorrent", "v2"), ("qbittorrent", "v1"),
        ];
        // One model with many files fills the memory for loaded torrents, and is announced sooner than many models.
        var models = await AddModelsAsync(cases.Length, otherModels: 1, filesPerOther: 8_000);
        await using var internet = await PrivateInternet.CreateAsync(FirstClient + cases.Length);
        // libtorrent ignores a node that sends 50 packets in ten seconds. In a tiny DHT, every node answers every
        // announcement and can reach that limit.
        await using var dht = await StockDht.StartAsync(internet, DhtMachine, nodes: 64);
        await using var holder = await StartHolderAsync(internet, dht);
        // Transmission searches the DHT once, and then not for 25 minutes.
        foreach (var form in new[] { "hybrid", "v2", "v1" })
            foreach (var model in models)
                await dht.WaitForAnnounceAsync(GetHash(model, form)[..40], Holder);

        await Task.WhenAll(cases.Select((each, i) => DownloadAsync(
            internet, dht, i, each.Client,
            $"magnet:?xt=urn:{(each.Form == "v2" ? "btmh:1220" : "btih:")}{GetHash(models[i], each.Form)}")));
    }

    [NamespaceFact]
    public async Task StockClients_Among2000IdleModels_StartWithin15Seconds()
    {
        string[] clients = ["transmission", "aria2", "rtorrent", "qbittorrent"];
        var models = await AddModelsAsync(clients.Length, otherModels: 2_000, filesPerOther: 2);
        await using var internet = await PrivateInternet.CreateAsync(FirstClient + clients.Length);
        await using var dht = await StockDht.StartAsync(internet, DhtMachine);
        await using var holder = await StartHolderAsync(internet, dht);
        await Eventually.True(
            async () => (await holder.AskAsync("status")).GetProperty("reach").GetProperty("torrents_announced")
                .GetInt32() == 2 * (2_000 + clients.Length),
            TimeSpan.FromMinutes(2), () => $"not every torrent is served\n{holder.LogTail}");
        // A tracker leaves out the time that a client needs to join the DHT.
        await using var tracker = StartTracker(internet, holder.TorrentPort);
        await tracker.WaitForLineAsync("Serving");
        var url = $"http://{PrivateInternet.V4(DhtMachine)}:8000/announce";

        foreach (var (i, client) in clients.Index())
        {
            var torrent = client == "qbittorrent" ? models[i].ToEngineBytes() : models[i].ToVersion1Bytes();
            var path = _work.At($"{client}.torrent");
            await File.WriteAllBytesAsync(
                path, [.. Encoding.ASCII.GetBytes($"d8:announce{url.Length}:{url}"), .. torrent[1..]]);
            Assert.InRange((await DownloadAsync(internet, dht, i, client, path)).TotalSeconds, 0, 15);
        }
    }

    [Fact]
    public async Task Add_OfTheVersion1Link_GivesTheSameModelId()
    {
        var models = await AddModelsAsync(1, otherModels: 0, filesPerOther: 0);
        await using var holder = await DaemonProcess.StartAsync(_work.At("holder"));
        await using var other = await Swarm.StartAsync(nodes: 1, copies: 1);
        await other.DonateAsync(0, "100MB");

        var link = $"magnet:?xt=urn:btih:{GetHash(models[0], "v1")}&x.pe=127.0.0.1:{holder.TorrentPort}";
        var added = await other[0].AskAsync("add", link, "--name", "org/m0", "--licence", "MIT");
        Assert.Equal(GetHash(models[0], "v2"), added.GetProperty("model").GetProperty("info_hash_v2").GetString());
    }

    private static string GetHash(Metainfo model, string form) => Convert.ToHexStringLower(form switch
    {
        "hybrid" => model.InfoHashV1.AsSpan(),
        "v1" => model.GetVersion1InfoHash().AsSpan(),
        _ => model.InfoHashV2.ToArray(),
    });

    /// <summary>Leaves a stopped holder, and returns the torrents of its sharded models.</summary>
    private async Task<List<Metainfo>> AddModelsAsync(int sharded, int otherModels, int filesPerOther)
    {
        await using var holder = await InProcessDaemon.StartAsync(_work.At("holder"));
        await holder.AskAsync("network", "create", "test", "--copies", "1");
        for (var i = 0; i < otherModels; i++)
        {
            var folder = Directory.CreateDirectory(_work.At($"other/{i}")).FullName;
            for (var file = 0; file < filesPerOther; file++) ModelFolder.Write(folder, $"{file}.txt", 8, seed: i);
        }
        await Parallel.ForAsync(0, otherModels, async (i, _) =>
            await holder.AskAsync("add", _work.At($"other/{i}"), "--name", $"other/m{i}", "--licence", "MIT"));
        var models = new List<Metainfo>();
        for (var i = 0; i < sharded; i++)
        {
            var folder = ModelFolder.Create(_work.At($"m{i}"), seed: i, shards: 3, ModelFolder.MiB + 1000);
            await holder.AskAsync("add", folder, "--name", $"org/m{i}", "--licence", "MIT");
            await holder.AskAsync("show", $"org/m{i}", "--torrent", $"{folder}.torrent");
            models.Add(Metainfo.Parse(await File.ReadAllBytesAsync($"{folder}.torrent")).Metainfo!);
        }
        return models;
    }

    private async Task<DaemonProcess> StartHolderAsync(PrivateInternet internet, StockDht dht)
    {
        await internet.AssertClosedAsync();
        await File.WriteAllTextAsync(_work.At("holder.toml"), "[limits]\ndht = \"unlimited\"\n");
        return await DaemonProcess.StartAsync(
            _work.At("holder"),
            internet.Daemon(Holder) with { DhtNodes = [dht.Bootstrap], Config = _work.At("holder.toml") });
    }

    /// <summary>Serves a fixed tracker response that names the holder.</summary>
    private ExternalProgram StartTracker(PrivateInternet internet, int port)
    {
        var folder = Directory.CreateDirectory(_work.At("tracker")).FullName;
        byte[] peer = [.. IPAddress.Parse(PrivateInternet.V4(Holder)).GetAddressBytes(), (byte)(port >> 8), (byte)port];
        File.WriteAllBytes(Path.Combine(folder, "announce"), [.. "d8:intervali1800e5:peers6:"u8, .. peer, .. "e"u8]);
        var wrapper = internet.GetWrapper(DhtMachine);
        return ExternalProgram.Start(
            wrapper[0], [.. wrapper[1..], "/usr/bin/python3", "-u", "-m", "http.server", "--directory", folder]);
    }

    /// <summary>Downloads a whole model, and returns the time from the client's launch to its first data.</summary>
    private async Task<TimeSpan> DownloadAsync(
        PrivateInternet internet, StockDht dht, int model, string client, string source)
    {
        await using var download = new StockDownload(
            internet.GetWrapper(FirstClient + model), _work.At($"{client}-{model}"), dht);
        var watch = Stopwatch.StartNew();
        await download.StartAsync(client, source);
        await download.WaitForDataAsync();
        watch.Stop();
        await download.WaitForFilesAsync(_work.At($"m{model}"));
        output.WriteLine($"{client}, model {model}: {watch.Elapsed.TotalSeconds:0.0} s");
        return watch.Elapsed;
    }
}
