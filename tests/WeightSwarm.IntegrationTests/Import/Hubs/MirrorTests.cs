using System.Net;
using System.Text.Json;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Sites;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>Tests <c>follow URL</c>, and the repair of lost models from outside the network.</summary>
public sealed class MirrorTests
{
    private const int ShardBytes = 700_000;

    [Fact]
    public async Task Mirror_KeepsEveryEntry_AndRefusesAnotherKeyOrAnOlderCatalogue()
    {
        await using Swarm first = await StartAsync(), second = await StartAsync(timings: "real");
        await using var site = await MirroredSite.StartAsync();
        await using (var hub = await HubUnderTest.StartAsync(
            Create(first, "lab/a", 1) with { Licence = "cc-by-nc-4.0" }, Create(first, "datasets/lab/d", 2),
            Create(first, "lab/part", 3)))
        {
            await first[0].AskAsync("add", "lab/a", "datasets/lab/d", "--hub", hub.Url);
            await first[0].AskAsync("add", "lab/part", "--files", "model-00001*", "--hub", hub.Url);
            hub.Add(Create(first, "lab/a", 4));
            await first[0].AskAsync("add", "lab/a", "--hub", hub.Url);
        }
        site.Publish(first);
        var node = second[0];

        Assert.Equal("ready ready ready ready", ListCodes(await node.AskAsync("follow", site.Url, "--dry-run")));
        await node.AskAsync("follow", site.Url, "--budget", "50MB");
        await ExpectAsync(second, "ok ok ok ok");

        Assert.All(site.Models, model => Assert.NotNull(model.Entry.ProofHash));
        Assert.Equal(ListEntries(first), ListEntries(second));
        await AssertRestoresAsync(second, 0, "lab/a", first.At("4"));
        await node.AskAsync("withdraw", "lab/part");
        await ExpectAsync(second, "ok ok ok withdrawn");

        site.Models.Clear();
        site.Publish(updatedMs: 1);
        Assert.Contains("older catalogue", await CheckAsync(node), StringComparison.Ordinal);
        await node.AskAsync(ReadCommand(await CheckAsync(node)));
        Assert.Equal("", await CheckAsync(node));
        using var other = NodeKey.Generate();
        site.Publish(other);
        await node.AskAsync("follow", site.Url);
        await node.AskAsync(ReadCommand(await CheckAsync(node)));
        Assert.Equal("", await CheckAsync(node));
        site.Disappear();
        Assert.Contains("does not exist", await CheckAsync(node), StringComparison.Ordinal);
        await ExpectAsync(second, "gone gone gone withdrawn");
        await node.AskAsync("unfollow", site.Url + "index.html");
        Assert.Equal(3, (await node.AskAsync("health")).GetProperty("models").GetArrayLength());
    }

    [Fact]
    public async Task UnusualModels_KeepTheirIds_WhileOthersLackASeederOrHideAHazard()
    {
        await using var swarm = await StartAsync();
        await using var site = await MirroredSite.StartAsync();
        await using var seeder = LibtorrentEngine.Create(
            new() { Listen = new IPEndPoint(IPAddress.Loopback, 0), UsesInternet = false });
        async Task<TorrentSpec> ListAsync(string name, string revision, long addedMs, params string[] paths)
        {
            var folder = swarm.At($"{name}-{revision}", "legacy");
            foreach (var path in paths) ModelFolder.Write(folder, path, path == "z/empty" ? 0 : 70_000, (int)addedMs);
            var files = paths.Select(path => new ScannedFile(
                path, Path.Combine(folder, path), FileChangeStamp.Read(Path.Combine(folder, path))!.Value));
            var model = await new ModelHasher().HashAsync(new(folder, [.. files], []), "legacy", pieceLength: 32 << 10);
            var entry = model.CreateEntry($"lab/{name}", revision, "LicenseRef-x", ReplicationPolicy.Default) with
            {
                Copies = 60,
                Source = $"ollama:{name}",
                OllamaLayers = [new() { Path = "m.gguf", Kind = "projector" }],
                WeightMetadata = new() { Hazards = [ModelSafetyLabels.SafeFormatsOnly] },
            };
            site.Models.Add(new(entry) { AddedMs = addedMs });
            site.Put(entry, SiteLayout.Torrent, model.MetainfoBytes.ToArray());
            site.Put(entry, SiteLayout.Manifest, model.Manifest.ToBytes().ToArray());
            return new() { Metainfo = model.MetainfoBytes, SaveFolder = Path.GetDirectoryName(folder)! };
        }
        TorrentSpec[] asleep = [await ListAsync("a", "old", 1, "m.gguf"), await ListAsync("b", "old", 2, "m.bin")];
        await seeder.AddAsync(await ListAsync("a", "new", 3, ".env", "m.gguf", "z/empty"), default);
        await seeder.AddAsync(await ListAsync("code", "old", 4, "m.bin", "run.py"), default);
        site.Seeders.Add($"127.0.0.1:{seeder.ListenPort}");
        site.Publish();
        await swarm[0].AskAsync("decline", "--hazard", "contains-code");

        await swarm[0].AskAsync("follow", site.Url);
        await ExpectAsync(swarm, "downloading downloading ok rejected");
        await swarm[0].TerminateAsync(TimeSpan.FromMinutes(1));
        await swarm[0].RestartAsync();
        foreach (var torrent in asleep) await seeder.AddAsync(torrent, default);
        await ExpectAsync(swarm, "ok ok ok rejected");
        // A job catalogues its model before it deletes its download folder.
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray()
                .All(job => job.GetProperty("state").GetString() is "done" or "failed"),
            "the jobs to end");

        var entries = MirroredSite.ReadDonation(swarm).ConvertAll(one => one.Entry);
        Assert.Equal(site.Models[..3].Select(one => one.Entry.ModelId).Order(), entries.Select(e => e.ModelId).Order());
        Assert.All(entries, entry => Assert.Equal((0, 1), (entry.Copies, entry.OllamaLayers.Length)));
        using var http = new HttpClient();
        Assert.Equal(
            File.ReadAllBytes(swarm.At("a-new", "legacy", "m.gguf")),
            await http.GetByteArrayAsync(new Uri($"http://127.0.0.1:{swarm[0].HttpPort}/lab/a/resolve/main/m.gguf")));
        Assert.Equal(3, Directory.GetDirectories(DonationStructure.GetModelsFolder(swarm.GetDonation(0))).Length);
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task NetworksThatFollowEachOther_Settle_AndRepairEachOther()
    {
        await using Swarm first = await StartAsync(), second = await StartAsync();
        await using MirroredSite firstSite = await PublishAsync(first), secondSite = await MirroredSite.StartAsync();
        await second[0].AskAsync("follow", firstSite.Url);
        await ExpectAsync(second, "ok");
        secondSite.Publish(second);
        await first[0].AskAsync("follow", secondSite.Url, "--budget", "1kB");
        await ExpectAsync(first, "ok");
        var entries = ListEntries(first);

        foreach (var swarm in new[] { first, second })
        {
            await swarm[0].TerminateAsync(TimeSpan.FromMinutes(1));
            var shard = Directory.GetFiles(swarm.GetDonation(0), "model-00002*", SearchOption.AllDirectories).Single();
            File.Delete(shard);
            await swarm[0].RestartAsync(new() { TorrentPort = swarm[0].TorrentPort });
            await swarm.UntilAsync(
                () => Task.FromResult(new FileInfo(shard) is { Exists: true, Length: ShardBytes }), "the repair");
            await swarm.WaitForCopiesAsync(swarm[0], "lab/a", 1);
            await AssertRestoresAsync(swarm, 0, "lab/a", first.At("1"));
            await ExpectAsync(swarm, "ok");
            Assert.Equal(entries, ListEntries(swarm));
        }
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task LostModel_ReturnsWithItsProof_OnANodeThatNeverHeldIt()
    {
        await using Swarm first = await StartAsync(nodes: 2), second = await StartAsync();
        await using var site = await PublishAsync(first);
        await second[0].AskAsync("follow", site.Url);
        await ExpectAsync(second, "ok");
        var proof = $"*{site.Models[0].Entry.ProofHash.ToString()![4..]}*";
        await first.UntilAsync(
            () => Task.FromResult(Directory.GetFiles(first[1].State, proof, SearchOption.AllDirectories).Length > 0),
            "the proof to spread");
        await first.AddNodesAsync(1);
        await first.JoinAsync([first[2]]);
        await first[0].KillAsync();
        await first.DonateAsync(1, "100MB");
        var remedy = await WaitForTextAsync(first[1], "doctor", "magnet:");
        var link = remedy.Split('\'').First(MagnetLink.IsMagnetLink);
        foreach (var report in new[] { "health", "why" })
            Assert.Contains(
                $"add '{link}'",
                (await CommandLineUnderTest.RunAsync(["--state", first[1].State, report, "lab/a"])).Output,
                StringComparison.Ordinal);

        // Loopback has no DHT.
        await first[1].AskAsync("add", $"{link}&x.pe=127.0.0.1:{second[0].TorrentPort}");

        Assert.Equal(ListEntries(first), ListEntries(first, node: 1));
        await AssertRestoresAsync(first, 1, "lab/a", first.At("1"));
        await first[1].AskAsync("add", link);
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task Origin_StandsInForSeeders_AndAnUnchangedCatalogueIsNotReadAgain()
    {
        await using Swarm first = await StartAsync(), second = await StartAsync();
        await using var site = await MirroredSite.StartAsync();
        await using var hub = await HubUnderTest.StartAsync(Create(first, "lab/a", 1));
        Assert.Equal("ready", ListCodes(await first[0].AskAsync("follow", $"{hub.Url}/lab", "--dry-run")));
        await first[0].AskAsync("add", "lab/a", "--hub", hub.Url);
        site.Publish(first);
        await first[0].KillAsync();
        var entry = site.Models[0].Entry;
        // The others have enough copies, so the budget goes to the real model first.
        site.Models.AddRange(Enumerable.Range(1, 1_999)
            .Select(n => entry with { Model = $"more/m{n}", ModelId = Hash256.Compute(BitConverter.GetBytes(n)) })
            .Select(other => new SiteModel(other) { Copies = 3, Target = 3 }));
        site.Publish();

        await second[0].AskAsync("follow", site.Url, "--budget", "2MB");
        await second.WaitForCopiesAsync(second[0], "lab/a", 1);

        var (reads, checks) = (site.CatalogueReads, new HashSet<string>());
        await second.UntilAsync(
            async () => checks.Add(
                $"{(await second[0].AskAsync("status")).GetProperty("following")[0].GetProperty("checked_at")}")
                && checks.Count == 3,
            "two more checks");
        Assert.Equal(reads, site.CatalogueReads);
    }

    [NamespaceFact]
    public async Task PastedRemedy_FindsASeederInTheDht_WhichAPrivateMirrorNeverAsks()
    {
        using var work = new WorkFolder();
        await using var internet = await PrivateInternet.CreateAsync(machines: 5);
        await internet.AssertClosedAsync();
        Task<DaemonProcess> StartOnAsync(int n) => DaemonProcess.StartAsync(work.At($"n{n}"), internet.Daemon(n));
        await using DaemonProcess bootstrap = await StartOnAsync(0), outside = await StartOnAsync(1),
            founder = await StartOnAsync(2), member = await StartOnAsync(3), hidden = await StartOnAsync(4);
        ModelFolder.Write(work.At("model"), "model.bin", 3 * ModelFolder.MiB, seed: 1);
        string[] create = ["network", "create", "test", "--copies", "1", "--pace", "drill"];
        foreach (var node in new[] { outside, founder })
        {
            await node.AskAsync(create);
            await node.AskAsync("add", work.At("model"), "--name", "lab/a", "--licence", "MIT");
        }
        await member.AskAsync("network", "join", $"{(await founder.AskAsync("invite")).GetProperty("invite")}");
        await WaitForTextAsync(member, "health", "lab/a");
        await founder.KillAsync();
        await member.AskAsync("donate", "100MB", Directory.CreateDirectory(work.At("disk")).FullName);

        await outside.AskAsync("publish", work.At("site"), "--seeder", $"127.0.0.1:{hidden.TorrentPort}");
        string[] serve = [.. internet.GetWrapper(1), "/usr/bin/python3", "-um", "http.server", "-d", work.At("site")];
        await using var server = ExternalProgram.Start(serve[0], serve[1..]);
        await server.WaitForLineAsync("Serving HTTP");
        await hidden.AskAsync([.. create, "--private"]);
        await bootstrap.AskAsync(create);
        foreach (var node in new[] { hidden, bootstrap })
        {
            await node.AskAsync("donate", "100MB", Directory.CreateDirectory(work.At(node.Id)).FullName);
            await node.AskAsync("follow", $"http://{PrivateInternet.V4(1)}:8000");
        }
        await WaitForTextAsync(bootstrap, "follow", "1 preserved");
        await WaitForTextAsync(hidden, "follow", "--local-origins");
        await hidden.WaitForLogAsync("only the seeders that the site lists");
        await outside.AskAsync(
            "publish", work.At("site"), "--seeder", $"{PrivateInternet.V4(1)}:{outside.TorrentPort}");
        await WaitForTextAsync(hidden, "follow", "1 preserved");

        var report = await WaitForTextAsync(member, "health", "magnet:");
        var adding = CommandLineUnderTest.RunAsync(
            ReadCommand(report[report.IndexOf("bring it back", StringComparison.Ordinal)..]));
        await WaitForTextAsync(member, "jobs", "done");
        (await adding).Succeeded();
        await member.AssertRestoresAsync("lab/a", work.At("model"));
    }

    private static async Task<string> WaitForTextAsync(DaemonProcess node, string command, string text)
    {
        var output = "";
        await Eventually.True(
            async () => (output = (await CommandLineUnderTest.RunAsync(["--state", node.State, command])).Output)
                .Contains(text, StringComparison.Ordinal),
            TimeSpan.FromMinutes(1), () => $"{command} to report '{text}', but got {output}\n{node.LogTail}");
        return output;
    }

    private static async Task<Swarm> StartAsync(int nodes = 1, string timings = "drill")
    {
        // Without the option, a network at the real pace drops origins on loopback.
        var swarm = await Swarm.StartAsync(
            nodes, copies: 1, start: new() { Options = ["--local-origins"] }, timings: timings);
        await swarm.DonateAsync(0, "100MB");
        return swarm;
    }

    private static HubRepository Create(Swarm swarm, string name, int seed) =>
        new(name, ModelFolder.Create(swarm.At($"{seed}"), seed, shards: 2, ShardBytes));

    /// <summary>Publishes lab/a, whose hub then shuts down.</summary>
    private static async Task<MirroredSite> PublishAsync(Swarm swarm)
    {
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "lab/a", 1));
        await swarm[0].AskAsync("add", "lab/a", "--hub", hub.Url);
        var site = await MirroredSite.StartAsync();
        site.Publish(swarm);
        return site;
    }

    private static async Task AssertRestoresAsync(Swarm swarm, int node, string model, string expected)
    {
        var restored = await swarm[node].AskAsync("restore", $"{model}@main", swarm.At("restored"));
        Assert.Equal(JsonValueKind.Object, restored.GetProperty("proof").ValueKind);
        ModelFolder.AssertSame(expected, swarm.At("restored"));
    }

    private static List<string> ListEntries(Swarm swarm, int node = 0) => [.. MirroredSite.ReadDonation(swarm, node)
        .Select(one => $"{RecordBodyCodec.MapEntry(one.Entry)}").Order(StringComparer.Ordinal)];

    private static string[] ReadCommand(string remedy) =>
        [.. remedy.Split('`')[1].Split(' ').Skip(1).Select(word => word.Trim('\''))];

    private static async Task<string> CheckAsync(DaemonProcess node) =>
        $"{(await node.RunAsync("follow", "--now")).Json.GetProperty("rules")[0].GetProperty("problem")}";

    private static string ListCodes(JsonElement reply) => string.Join(' ', reply.GetProperty("rules")[0]
        .GetProperty("models").EnumerateArray().Select(model => model.GetProperty("code").GetString() ?? "ok")
        .Order(StringComparer.Ordinal));

    private static async Task ExpectAsync(Swarm swarm, string codes)
    {
        JsonElement last = default;
        await Eventually.True(
            async () => ListCodes(last = await swarm[0].AskAsync("follow")) == codes, TimeSpan.FromMinutes(1),
            () => $"expected {codes}, but got {last}\n{swarm[0].LogTail}");
    }
}
