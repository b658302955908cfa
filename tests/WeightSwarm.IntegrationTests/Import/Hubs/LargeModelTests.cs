using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>A model that does not fit on the adding node is hashed there, and fetched from the hub in parts.</summary>
public sealed class LargeModelTests
{
    private const int MiB = ModelFolder.MiB, Shards = 8, ShardBytes = 2_600_000;
    private const string Name = "org/large";
    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static readonly TimeSpan _stopTime = TimeSpan.FromMinutes(1);

    [NamespaceFact]
    public async Task FiveHomes_PreserveAModelThatNoneCanHold_AlthoughTheAddingNodeRestarts()
    {
        await using var friends = new FriendsNetwork { Rules = ["--slice", "1MiB"] };
        var swarm = friends.Swarm;
        var homes = new List<DaemonStart>();
        for (var site = 0; site < 5; site++) homes.Add(await friends.Internet.AddHomeAsync(site));
        // Homes can meet only if one router forwards the daemon's ports.
        await friends.Internet.ForwardAsync(0, 6890, 6890);
        await friends.Internet.ForwardAsync(0, 6891, 6891);
        homes[0] = homes[0] with { Options = ["--announce-host", NatInternet.GetPublicAddress(0)] };
        await friends.StartAsync([.. homes]);
        for (var site = 0; site < 5; site++) await swarm.DonateAsync(site, "9MB");
        var model = CreateModel(swarm);
        await friends.Internet.AddServerAsync(9);
        using var listener = NamespaceSocket.Create(friends.Internet.GetNamespace(NatInternet.GetHost(9)));
        listener.Bind(new IPEndPoint(IPAddress.Parse(NatInternet.GetPublicAddress(9)), 8080));
        await using var hub = await HubUnderTest.StartAsync(listener, [model]);
        var (resumed, sent) = (new TaskCompletionSource(), new ConcurrentQueue<(string Path, int Bytes)>());
        var hold = HubFaults.Hold(request => request.Path == GetShard(6), resumed.Task);
        hub.Misbehave = request =>
        {
            var isAdder = $"{request.Context.Connection.RemoteIpAddress}" == NatInternet.GetPublicAddress(0);
            if (isAdder && request.Area == "signed") sent.Enqueue((request.Path, request.Last - request.First + 1));
            return hold(request);
        };
        await WaitForRoomAsync(swarm, hub);

        var command = swarm[0].RunAsync("add", Name, "--hub", hub.Url);
        await swarm.CatchAsync(() => Task.FromResult(HasInspected(swarm, GetShard(5))), "the first five shards");
        await swarm[0].TerminateAsync(_stopTime);
        await command;
        var before = sent.Count;
        await swarm[0].RestartAsync();
        resumed.SetResult();
        await swarm[0].WaitForLogAsync("and added it");
        await swarm.WaitForCopiesAsync(swarm[4], Name, 1);

        var repeated = sent.Skip(before).Where(one => one.Bytes > 1).Select(one => one.Path).ToList();
        Assert.DoesNotContain(GetShard(1), repeated);
        hub.Remove(Name);
        await swarm[4].AskAsync("restore", Name, swarm.At("restored"));
        ModelFolder.AssertSame(model.Folder, swarm.At("restored"));
        await AssertSameIdAsync(swarm[4], model);
        for (var site = 0; site < 5; site++)
            Assert.InRange(DonationStructure.CountBytes(swarm.GetDonation(site), default), 0, 9_000_000);
    }

    [Fact]
    public async Task ModelDeletedTooEarly_IsReportedWithWhatIsMissing_AndKeepsWhatArrived()
    {
        await using var swarm = await StartAsync("9MB", "9MB", "9MB");
        await using var hub = await HubUnderTest.StartAsync(CreateModel(swarm));
        await WaitForRoomAsync(swarm, hub);
        var (deleted, requests) = (new TaskCompletionSource(), 0);
        // Only the adding node gets the last shard.
        var hold = HubFaults.Hold(
            request => request.Path == GetShard(Shards) && request.Last > 0 && Interlocked.Increment(ref requests) > 1,
            deleted.Task);
        hub.Misbehave = async request =>
        {
            if (!await hold(request) && !deleted.Task.IsCompleted) return false;
            request.Response.StatusCode = 404;
            return true;
        };

        var added = await swarm[0].AskAsync("add", Name, "--hub", hub.Url);
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[0]) > 0, "the parts that fit");
        var again = await swarm[0].AskAsync("add", Name, "--hub", hub.Url);
        Assert.All([added, again], reply => Assert.False(reply.GetProperty("preserved").GetBoolean()));
        Assert.Equal("arriving", (await Swarm.GetHealthAsync(swarm[0], Name)).GetProperty("risk").GetString());
        var held = await Task.WhenAll(swarm.Nodes.Select(Swarm.CountSlicesAsync));
        hub.Remove(Name);
        deleted.SetResult();

        await swarm.UntilAsync(
            async () => $"{await swarm[0].AskAsync("status")}".Contains("had not arrived", Ordinal),
            "a problem about the model");
        Assert.Contains(GetShard(Shards), (await swarm[0].RunAsync("why", Name)).Output, Ordinal);
        foreach (var (node, slices) in swarm.Nodes.Zip(held))
            Assert.InRange(await Swarm.CountSlicesAsync(node), slices, int.MaxValue);
        await swarm[1].AskAsync("restore", Name, swarm.At("part"), "--files", GetShard(1));
    }

    [Fact]
    public async Task NodeWithoutADonation_InspectsAndHashesEveryFile_AndRepeatsOnlyTheInterruptedOne()
    {
        await using var swarm = await StartAsync("", "300MB");
        var folder = swarm.At("hub");
        // More ranges than the memory holds.
        ModelFolder.Write(folder, "model-a.bin", 210 * MiB + 5, seed: 1);
        WriteDangerousCheckpoint(Path.Combine(folder, "model-b.bin"));
        await File.WriteAllTextAsync(Path.Combine(folder, "config.json"), "{}");
        var model = new HubRepository(Name, folder).KeepInMemory();
        await using var hub = await HubUnderTest.StartAsync(model);
        await WaitForRoomAsync(swarm, hub);
        var resumed = new TaskCompletionSource();
        hub.Misbehave = HubFaults.Hold(request => request is { Path: "model-b.bin", First: 16 * MiB }, resumed.Task);

        var command = swarm[0].RunAsync("add", Name, "--hub", hub.Url);
        await swarm.CatchAsync(() => Task.FromResult(HasInspected(swarm, "model-b.bin")), "the second file");
        Assert.InRange(
            Directory.GetFiles(Path.Combine(swarm[0].State, "downloads"), "*", SearchOption.AllDirectories)
                .Sum(path => FileMetadata.Read(path)?.AllocatedBytes ?? 0),
            0, 2 * MiB);
        await swarm[0].TerminateAsync(_stopTime);
        await command;
        var before = hub.Log.Count;
        await swarm[0].RestartAsync();
        List<string> ListRequests(string file) =>
            [.. hub.Log.Skip(before).Where(line => line.StartsWith($"signed {file}", Ordinal))];
        await swarm.CatchAsync(() => Task.FromResult(ListRequests("model-b").Count > 0), "the second file again");
        Assert.All(ListRequests("model-a"), line => Assert.EndsWith("bytes=0-0", line, Ordinal));
        resumed.SetResult();
        await swarm[0].WaitForLogAsync("and added it");

        await AssertSameIdAsync(swarm[0], model);
        Assert.Contains("dangerous-pickle", $"{await swarm[0].AskAsync("show", Name)}", Ordinal);
        Assert.Empty(Directory.GetFiles(Path.Combine(swarm[0].State, "downloads"), "*", SearchOption.AllDirectories));
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) > 0, "a part from the hub");
    }

    [Fact]
    public async Task SecretInAFileThatIsNotKept_IsLeftOut()
    {
        await using var swarm = await StartAsync("9MB", "30MB");
        var folder = ModelFolder.Create(swarm.At("hub"), seed: 1, Shards, ShardBytes);
        var steps = Enumerable.Range(0, 50_000).Select(step => $"step {step}");
        var token = "hf_" + "AbCdEfGhIjKlMnOpQrStUvWxYzAbCdEfGh";
        await File.WriteAllLinesAsync(Path.Combine(folder, "notes", "train.log"), steps.Append($"HF_TOKEN={token}"));
        var model = new HubRepository(Name, folder);
        await using var hub = await HubUnderTest.StartAsync(model);
        await WaitForRoomAsync(swarm, hub);

        var added = await swarm[0].AskAsync("add", Name, "--hub", hub.Url);

        Assert.Contains("notes/train.log", $"{added.GetProperty("notes")}", Ordinal);
        Assert.Equal(model.Paths.Count - 1, added.GetProperty("model").GetProperty("files").GetInt32());
        await AssertSameIdAsync(swarm[0], model);
    }

    [Fact]
    public async Task WrongByteInAPartThatIsNotKept_PublishesNothing()
    {
        await using var swarm = await StartAsync("9MB", "30MB");
        await using var hub = await HubUnderTest.StartAsync(CreateModel(swarm));
        await WaitForRoomAsync(swarm, hub);
        hub.Misbehave = HubFaults.WrongByte(GetShard(7), times: 2);

        var result = await swarm[0].RunAsync("add", Name, "--hub", hub.Url);

        Assert.Contains("wrong-bytes", $"{result}", Ordinal);
        Assert.Empty((await swarm[0].AskAsync("ls")).GetProperty("models").EnumerateArray());
    }

    [Fact]
    public async Task ModelWithoutAPlace_IsRefused_WithWhatIsMissingOrWhoHasRoom()
    {
        await using var swarm = await StartAsync("9MB", "9MB");
        var model = CreateModel(swarm);
        await using var hub = await HubUnderTest.StartAsync(model);
        string[] add = ["add", Name, "--hub", hub.Url];

        (await swarm[0].RunAsync(add)).Failed(8, "no-room", "the network lacks");
        await swarm.DonateAsync(1, "30MB");
        await WaitForRoomAsync(swarm, hub);
        Assert.Contains("room for 1 copy", $"{await swarm[0].AskAsync([.. add, "--dry-run"])}", Ordinal);
        hub.Misbehave = async request =>
        {
            if (request.Area == "signed") await request.Response.Body.WriteAsync(request.Content);
            return request.Area == "signed";
        };
        var refused = await swarm[0].RunAsync(add);
        refused.Failed(8, "no-room", "byte ranges", swarm[1].Id[..12]);
        Assert.DoesNotContain("--files", $"{refused}", Ordinal);
        hub.Misbehave = _ => Task.FromResult(false);
        hub.Add(model with { IsGated = true });
        (await CommandLineUnderTest.RunAsync(
            ["--state", swarm[0].State, "--json", .. add], name => name == "HF_TOKEN" ? hub.Token : null))
            .Failed(8, "no-room", "it is gated", swarm[1].Id[..12]);
        Assert.Empty((await swarm[0].AskAsync("jobs")).GetProperty("jobs").EnumerateArray());
    }

    [Fact]
    public async Task DownloadThatVersion07SpreadOverTwoFolders_IsFinishedInOne()
    {
        await using var swarm = await StartAsync("30MB");
        var (model, resumed, other) = (CreateModel(swarm), new TaskCompletionSource(), swarm.At("other"));
        await swarm[0].AskAsync("donate", "9MB", other);
        await using var hub = await HubUnderTest.StartAsync(model);
        hub.Misbehave = HubFaults.Hold(request => request.Path == GetShard(Shards), resumed.Task);
        var command = swarm[0].RunAsync("add", Name, "--hub", hub.Url);
        await swarm.CatchAsync(() => Task.FromResult(hub.CountFileRequests(upTo: 1) == Shards), "the requests");
        await swarm[0].TerminateAsync(_stopTime);
        await command;
        var folder = Path.Combine("models", $"org--large@{model.Commit}");
        var link = Path.Combine(swarm.GetDonation(0), folder, "files", GetShard(2));
        var overflow = Directory.CreateDirectory(Path.Combine(other, folder, "overflow")).FullName;
        File.Move(link, Path.Combine(overflow, GetShard(2)));
        File.CreateSymbolicLink(link, Path.Combine(overflow, GetShard(2)));
        File.CreateSymbolicLink($"{link}.txt", ModelFolder.Write(swarm.At(), "own.txt", 9, seed: 2));

        resumed.SetResult();
        await swarm[0].RestartAsync();
        await swarm[0].WaitForLogAsync("and added it");

        hub.Remove(Name);
        await swarm[0].AskAsync("restore", Name, swarm.At("restored"));
        ModelFolder.AssertSame(model.Folder, swarm.At("restored"));
        Assert.False(Directory.Exists(overflow));
    }

    private static string GetShard(int number) => $"model-{number:00000}-of-{Shards:00000}.bin";

    private static HubRepository CreateModel(Swarm swarm) =>
        new(Name, ModelFolder.Create(swarm.At("hub"), seed: 1, Shards, ShardBytes));

    /// <summary>Starts a node for each donation's size; an empty size donates nothing.</summary>
    private static async Task<Swarm> StartAsync(params string[] sizes)
    {
        var swarm = await Swarm.StartAsync(sizes.Length, start: new() { Options = ["--local-origins"] });
        foreach (var (node, size) in sizes.Index().Where(one => one.Item.Length > 0))
            await swarm.DonateAsync(node, size);
        return swarm;
    }

    private static Task WaitForRoomAsync(Swarm swarm, HubUnderTest hub) => swarm.UntilAsync(
        async () =>
        {
            var preview = await swarm[0].RunAsync("add", Name, "--hub", hub.Url, "--dry-run");
            if (preview.ExitCode != 0) preview.Failed(8, "no-room", "the network lacks");
            return preview.ExitCode == 0;
        },
        "the founder to know the others' space");

    /// <summary>Whether the founder has begun to hash a file, and so has finished the files before it.</summary>
    private static bool HasInspected(Swarm swarm, string file) => new[] { swarm[0].State, swarm.GetDonation(0) }
        .Where(Directory.Exists).SelectMany(folder => Directory.GetFiles(folder, file, SearchOption.AllDirectories))
        .Any(path => FileMetadata.Read(path) is { AllocatedBytes: > 0 });

    private static async Task AssertSameIdAsync(DaemonProcess node, HubRepository model)
    {
        var hashed = await new ModelHasher().HashAsync(ModelFolderScanner.Run(model.Folder), model.Commit);
        Assert.Contains($"{hashed.Metainfo.InfoHashV2}", $"{await node.AskAsync("ls")}", Ordinal);
    }

    /// <summary>Writes an archive whose pickle and directory lie beyond the first range.</summary>
    private static void WriteDangerousCheckpoint(string path)
    {
        using var archive = ZipFile.Open(path, ZipArchiveMode.Create);
        using (var tensor = archive.CreateEntry("model/data/0", CompressionLevel.NoCompression).Open())
            tensor.Write(new byte[20 * MiB]);
        using var pickle = archive.CreateEntry("model/data.pkl", CompressionLevel.NoCompression).Open();
        pickle.Write([0x80, 2, .. "cos\nsystem\n."u8]);
    }
}
