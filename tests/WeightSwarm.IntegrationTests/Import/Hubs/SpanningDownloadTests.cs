using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Import.Hubs;

/// <summary>A model that fits into none of a node's donated folders is downloaded into several.</summary>
public sealed class SpanningDownloadTests
{
    private const int ShardBytes = 2_700_000, Shards = 7;

    [Fact]
    public async Task Add_AcrossThreeFolders_ResumesAfterACrash_AndGivesTheSameModel()
    {
        await using var swarm = await Swarm.StartAsync(1, copies: 1, slice: "2MiB");
        var model = new HubRepository("org/wide", ModelFolder.Create(swarm.At("hub"), seed: 1, Shards, ShardBytes));
        await using var hub = await HubUnderTest.StartAsync(model);
        string[] add = ["add", model.Name, "--hub", hub.Url], folders = [swarm.At("a"), swarm.At("b"), swarm.At("c")];
        foreach (var folder in folders[..2]) await swarm[0].AskAsync("donate", "9MiB", folder);
        (await swarm[0].RunAsync([.. add, "--dry-run"])).Failed(8, "no-room", "cannot be divided");
        await swarm[0].AskAsync("donate", "9MiB", folders[2]);
        await swarm[0].AskAsync([.. add, "--dry-run"]);
        var (resumed, shards) = (new TaskCompletionSource(), model.Paths.Where(IsShard).ToList());
        hub.Misbehave = HubFaults.Hold(request => request.Path == shards[^1], resumed.Task);
        var command = swarm[0].RunAsync(add);
        // A job's progress also counts bytes that are not flushed yet, which a crash loses.
        var saved = shards[..^1].ConvertAll(shard => $"{model.Paths.ToList().IndexOf(shard)} 0");
        await swarm.UntilAsync(
            () => Task.FromResult(
                folders.Select(folder => Path.Combine(folder, "models", $"org--wide@{model.Commit}", "ranges"))
                    .Any(log => File.Exists(log) && saved.TrueForAll(File.ReadLines(log).Contains))),
            "all shards but one");

        await swarm[0].KillAsync();
        await command;
        resumed.SetResult();
        var files = Directory.GetDirectories(swarm.At(), "files", SearchOption.AllDirectories).Single();
        File.CreateSymbolicLink(Path.Combine(files, "stray.txt"), ModelFolder.Write(swarm.At(), "own.txt", 9, seed: 2));
        await swarm[0].RestartAsync();
        await swarm[0].WaitForLogAsync("and added it");

        Assert.InRange(hub.CountFileRequests(upTo: 1), Shards, Shards + 1);
        Assert.All(
            (await swarm[0].AskAsync("donations")).GetProperty("donations").EnumerateArray(),
            folder => Assert.InRange(
                folder.GetProperty("used_bytes").GetInt64(), ModelFolder.MiB,
                folder.GetProperty("quota_bytes").GetInt64()));
        await swarm.UntilAsync(
            () => Task.FromResult(
                folders.Sum(folder => DonationStructure.CountBytes(folder, default)) < Shards * ShardBytes + 600_000),
            "no duplicate bytes");
        hub.Remove(model.Name);
        await swarm[0].AskAsync("verify");
        await swarm[0].AskAsync("restore", model.Name, swarm.At("restored"));
        ModelFolder.AssertSame(model.Folder, swarm.At("restored"));
        var hashed = await new ModelHasher().HashAsync(ModelFolderScanner.Run(model.Folder), model.Commit);
        Assert.All(folders, folder => Assert.Equal(
            [DonationStructure.GetModelFolder(folder, hashed.Metainfo.InfoHashV2)],
            Directory.GetDirectories(DonationStructure.GetModelsFolder(folder))));
    }

    private static bool IsShard(string path) => path.StartsWith("model-", StringComparison.Ordinal);
}
