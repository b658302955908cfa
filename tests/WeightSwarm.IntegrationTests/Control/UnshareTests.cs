using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Control;

/// <summary>
/// <c>unshare</c> stops serving the owner's files immediately, and releases donated copies once other nodes have proved
/// possession.
/// </summary>
public sealed class UnshareTests
{
    private const string Model = "org/model";

    [Fact]
    [Trait("takes", "short")]
    public async Task Unshare_LeavesTheOwnersFiles_AndHandsDonatedCopiesOver()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 3, shards: 2, ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        await swarm.DonateAsync(1, "50MB");
        await swarm.WaitForCopiesAsync(swarm[2], Model, 2);
        await ExportAndVerifyAsync(swarm, folder);

        var donated = await swarm[1].AskAsync("unshare", Model);
        Assert.True(donated.GetProperty("slices_left").GetInt32() > 0);
        // The copy cannot be handed over until a third node has free space.
        await swarm.DonateAsync(2, "50MB");
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == 0, "the donated copy to be handed over", Model);
        await swarm.WaitForCopiesAsync(swarm[2], Model, 2);

        var own = await swarm[0].AskAsync("unshare", Model);
        Assert.Equal(folder, Assert.Single(own.GetProperty("folders").EnumerateArray()).GetString());
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[0]));
        await swarm[0].TerminateAsync(TimeSpan.FromSeconds(30));
        await swarm[0].RestartAsync();
        await swarm.WaitForPeersAsync(swarm[0], 2);
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[0]));
        Assert.Empty((await swarm[0].AskAsync("status")).GetProperty("warnings").EnumerateArray());

        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
        ModelFolder.AssertSame(folder, GetSnapshotFolder(swarm, "of-1"));
        await swarm[0].AskAsync("add", folder, "--name", Model);
        Assert.True(await Swarm.CountSlicesAsync(swarm[0]) > 0);
    }

    [Fact]
    public async Task Unshare_WithOneOtherHome_SaysSoAtOnce_AndEndsOnceASecondDonates()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3);
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 1, ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 2);

        var output = await UnshareAsTextAsync(swarm[1]);

        Assert.Contains($"cannot finish handing over {Model}:", output, StringComparison.Ordinal);
        Assert.DoesNotMatch("will be deleted|withdraw", output);
        await swarm.DonateAsync(2, "50MB");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 0, "the handover to end", Model);
        await swarm.WaitUntilHeldAsync(swarm[2], Model);
    }

    [Fact]
    public async Task Unshare_OfTheLastCopy_LeadsToWithdraw_WhichEndsTheAlarm()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 3, shards: 1, ModelFolder.MiB), Model);

        var withdraw = ReadCommand(await UnshareAsTextAsync(swarm[0]), "withdraw");

        await swarm.UntilAsync(async () => (await swarm.GetProblemsAsync(0)).Contains("model-at-risk"), "the alarm");
        await swarm[0].AskAsync(withdraw);
        await swarm.UntilAsync(async () => !(await swarm.GetProblemsAsync(0)).Contains("model-at-risk"), "its end");
    }

    private static async Task<string> UnshareAsTextAsync(DaemonProcess node) =>
        (await CommandLineUnderTest.RunAsync(["--state", node.State, "unshare", Model])).Succeeded().Output;

    /// <summary>Returns the arguments of the one suggested command that contains a text, starting there.</summary>
    private static string[] ReadCommand(string output, string start)
    {
        var command = Assert.Single(
            output.Split('`').Where((_, index) => index % 2 == 1),
            quoted => quoted.Contains(start, StringComparison.Ordinal));
        return command[command.IndexOf(start, StringComparison.Ordinal)..].Split(' ');
    }

    /// <summary>
    /// Exports are independent: deleting one leaves the node's files intact, and releasing a donated copy leaves its
    /// export intact.
    /// </summary>
    private static async Task ExportAndVerifyAsync(Swarm swarm, string folder)
    {
        for (var node = 0; node < 2; node++)
        {
            var cache = $"of-{node}";
            var exported = await swarm[node].AskAsync("export", Model, "--to", "hf-cache", swarm.At(cache));
            Assert.Equal(
                exported.GetProperty("files").GetInt32(),
                exported.GetProperty("linked").GetInt32() + exported.GetProperty("copied").GetInt32());
            ModelFolder.AssertSame(folder, GetSnapshotFolder(swarm, cache));
            // Only large donated files are hard links, and none where the file system has reflinks.
            var linksLargeFiles = node == 1 && exported.GetProperty("copied").GetInt32() > 0;
            Assert.All(
                GetBlobs(swarm.At(cache)),
                blob => Assert.Equal(linksLargeFiles && blob.Bytes >= ModelFolder.MiB ? 2 : 1, blob.Links));
        }
        Directory.Delete(swarm.At("of-0"), recursive: true);
        (await swarm[0].RunAsync("restore", Model, folder, "--verify")).Succeeded();
        (await swarm[2].RunAsync("export", Model, "--to", "hf-cache", swarm.At("of-2")))
            .Failed(7, "not-here", "weightswarm restore");
        Assert.False(Directory.Exists(swarm.At("of-2")));
    }

    private static string GetSnapshotFolder(Swarm swarm, string cache) =>
        Assert.Single(Directory.GetDirectories(swarm.At(cache, "models--org--model", "snapshots")));

    private static IEnumerable<FileMetadata> GetBlobs(string cache) =>
        Directory.EnumerateFiles(Path.Combine(cache, "models--org--model", "blobs"))
            .Select(blob => FileMetadata.Read(blob)!).Where(blob => blob.Bytes > 0);
}
