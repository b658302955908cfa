using System.Security.Cryptography;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Export.Restore;

/// <summary>Partial restores, reuse of existing files, and restore drills.</summary>
public sealed class PartialRestoreTests
{
    private const string Model = "org/model";

    [Fact]
    [Trait("takes", "short")]
    public async Task Restore_SomeFilesThenTheRest_FetchesOnlyMissing_AndVerifyReportsDamage()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 2, shards: 3, 2 * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);

        await AssertFindsFileAsync(swarm, folder);
        await AssertRestoresSelectedFilesAsync(swarm);
        await AssertRestoresRemainingFilesAsync(swarm, folder);
        await AssertVerifyReportsDamageAsync(swarm);
        await AssertDrillsAreRecordedAsync(swarm);
    }

    /// <summary>The queried node holds none of the model and does not have its file list yet.</summary>
    private static async Task AssertFindsFileAsync(Swarm swarm, string folder)
    {
        const string Shard = "model-00002-of-00003.bin";
        var here = Path.Combine(folder, Shard);
        var sha256 = Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(here)));
        foreach (var query in new[] { here, sha256, $"sha256:{sha256}", Shard })
        {
            var reply = await swarm[1].AskAsync("find", query);
            Assert.Equal("file", reply.GetProperty("by").GetString());
            var found = Assert.Single(reply.GetProperty("found").EnumerateArray());
            Assert.Equal(Model, found.GetProperty("model").GetProperty("name").GetString());
            Assert.Equal(1, found.GetProperty("copies").GetInt32());
            var file = Assert.Single(found.GetProperty("files").EnumerateArray());
            Assert.Equal(Shard, file.GetProperty("path").GetString());
            Assert.Equal(sha256, file.GetProperty("sha256").GetString());
        }
        var text = await CommandLineUnderTest.RunAsync(["--state", swarm[1].State, "find", Shard]);
        Assert.Contains(
            $"1 copy, 1 online now\n  contains {Shard}, 2.1 MB\n  weightswarm --state {swarm[1].State} restore " +
                $"{Model}@", text.Output);
        Assert.EndsWith($" DIR --files /{Shard}\n", text.Output);
        (await swarm[1].RunAsync("find", "other.bin")).Failed(3, "not-found", "'other.bin'", "weightswarm add");
        (await swarm[1].RunAsync("find", folder)).Failed(2, "usage", "weightswarm adopt");
    }

    private static async Task AssertRestoresSelectedFilesAsync(Swarm swarm)
    {
        var target = swarm.At("part");
        (await swarm[1].RunAsync("restore", Model, target, "--files", "*.none", "--files", "no/**"))
            .Failed(3, "no-such-file", "'*.none'", "'no/**'");
        Assert.False(Directory.Exists(target));
        using var call = await RestoreCall.StartAsync(
            swarm[1], Model, target, "model-00002-*.bin", "notes/**");
        var result = await call.Completion;
        Assert.Equal(
            ["model-00002-of-00003.bin", "notes/empty", "notes/read me.txt"],
            ModelFolder.Fingerprint(target).Select(line => line[..^65]));
        Assert.Equal(3u, result.Files);
        // The engine may request a block twice at the end, but must not fetch a second shard.
        Assert.InRange((long)result.BytesFetched, 2 * ModelFolder.MiB, 3 * ModelFolder.MiB);
    }

    private static async Task AssertRestoresRemainingFilesAsync(Swarm swarm, string folder)
    {
        var target = swarm.At("part");
        using (var call = await RestoreCall.StartAsync(swarm[1], Model, target))
        {
            var result = await call.Completion;
            Assert.Equal((6u, 3u), (result.Files, result.FilesKept));
            Assert.InRange((long)result.BytesFetched, 4 * ModelFolder.MiB, 5 * ModelFolder.MiB);
        }
        ModelFolder.AssertSame(folder, target);
        using var again = await RestoreCall.StartAsync(swarm[1], Model, target);
        Assert.Equal((0ul, 6u), ((await again.Completion).BytesFetched, (await again.Completion).FilesKept));
    }

    private static async Task AssertVerifyReportsDamageAsync(Swarm swarm)
    {
        var target = swarm.At("part");
        Assert.Equal(0, (await swarm[1].RunAsync("restore", "--verify", Model, target)).ExitCode);
        using (var file = SharedFile.OpenWrite(Path.Combine(target, "model-00001-of-00003.bin")))
            file.WriteByte((byte)(file.ReadByte() ^ 1));
        File.Delete(Path.Combine(target, "config.json"));
        File.WriteAllText(Path.Combine(target, "notes", "empty"), "no more");
        var before = ModelFolder.Fingerprint(target);

        var found = await swarm[1].RunAsync("restore", "--verify", Model, target);
        Assert.Equal(6, found.ExitCode);
        Assert.Equal(
            ["missing", "corrupt", "intact", "intact", "wrong-size", "intact"],
            found.Json.GetProperty("files").EnumerateArray().Select(f => f.GetProperty("state").GetString()!));
        var part = await swarm[1].RunAsync("restore", "--verify", Model, target, "--files", "model-00002*");
        Assert.Equal(0, part.ExitCode);
        (await swarm[1].RunAsync("restore", Model, target)).Failed(5, "exists", target);
        Assert.Equal(before, ModelFolder.Fingerprint(target));
    }

    private static async Task AssertDrillsAreRecordedAsync(Swarm swarm)
    {
        Assert.False((await Swarm.GetHealthAsync(swarm[1], Model)).TryGetProperty("last_drill", out _));
        var drill = (await swarm[1].AskAsync("restore", "--drill")).GetProperty("drill");
        Assert.True(drill.GetProperty("ok").GetBoolean());
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(swarm[1].State, "restore-buffers")));
        Directory.CreateDirectory(swarm.At("elsewhere"));
        await swarm[1].AskAsync("restore", "--drill", Model, "--into", swarm.At("elsewhere"));
        Assert.Empty(Directory.EnumerateFileSystemEntries(swarm.At("elsewhere")));
        var last = (await Swarm.GetHealthAsync(swarm[1], Model)).GetProperty("last_drill");
        Assert.True(last.GetProperty("ok").GetBoolean());
        Assert.True(last.GetProperty("seconds").GetDecimal() > 0);

        await swarm[0].KillAsync();
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync(DaemonStart.ShortTimeouts);
        (await swarm[1].RunAsync("restore", "--drill", Model)).Failed(7, "incomplete", Model);
        last = (await Swarm.GetHealthAsync(swarm[1], Model)).GetProperty("last_drill");
        Assert.Equal("incomplete", last.GetProperty("outcome").GetString());
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(swarm[1].State, "restore-buffers")));
    }
}
