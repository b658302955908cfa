using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>
/// Files added in place are served from where they are, never written, and withdrawn once they change.
/// </summary>
public sealed class InPlaceTests
{
    private const string Model = "org/model";
    private const int Files = 8;

    [Fact]
    public async Task Files_ThatChangeOrVanish_AreWithdrawn_AndNeverWritten()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        var folder = swarm.At("model");
        for (var n = 0; n < Files; n++) ModelFolder.Write(folder, GetFileName(n), ModelFolder.MiB, seed: n);
        var original = ModelFolder.Fingerprint(folder);
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);

        // While the daemon runs: one file changes without a change of size, one vanishes.
        ModelFolder.Write(folder, GetFileName(0), ModelFolder.MiB, seed: 100);
        File.Delete(Path.Combine(folder, GetFileName(1)));
        await WaitForSlicesHeldAsync(swarm, Files - 2);
        await WaitForWarningAsync(swarm, GetFileName(0), GetFileName(1));

        // While the daemon is stopped, another file is truncated.
        await swarm[0].TerminateAsync(TimeSpan.FromSeconds(30));
        using (var file = SharedFile.OpenWrite(Path.Combine(folder, GetFileName(2)))) file.SetLength(1000);
        var changed = ModelFolder.Fingerprint(folder);
        await swarm[0].RestartAsync();
        await WaitForSlicesHeldAsync(swarm, Files - 3);
        await WaitForWarningAsync(swarm, GetFileName(2));
        await swarm.WaitForPeersAsync(swarm[2], 2);
        await swarm
            .UntilAsync(
                async () => await GetAdvertisedSlicesAsync(swarm, 0) == Files - 3, "the peers to see the withdrawal",
                Model);

        // The other copy and the intact files here are still served.
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        Assert.Equal(original, ModelFolder.Fingerprint(swarm.At("restored")));
        Assert.Equal(changed, ModelFolder.Fingerprint(folder));
        Assert.True(swarm[0].IsRunning && swarm[1].IsRunning, swarm[0].LogTail);
    }

    [Fact]
    public async Task Folder_ThatVanishes_IsWithdrawn_AndServedAgainAfterAnotherAdd()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 4, shards: 2, 2 * ModelFolder.MiB);
        var added = await swarm.AddAsync(0, folder, Model);
        var slices = added.GetProperty("model").GetProperty("slices").GetInt32();
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        Directory.Move(folder, swarm.At("away"));
        await WaitForSlicesHeldAsync(swarm, 0);
        await swarm.UntilAsync(
            async () => await GetAdvertisedSlicesAsync(swarm, 0) == 0, "the peers to see the withdrawal", Model);
        var health = await Swarm.GetHealthAsync(swarm[1], Model);
        Assert.Equal(0, health.GetProperty("copies").GetProperty("counted").GetInt32());

        var again = await swarm.AddAsync(0, swarm.At("away"), Model);
        Assert.True(again.GetProperty("existing").GetBoolean());
        await WaitForSlicesHeldAsync(swarm, slices);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("away"), swarm.At("restored"));
        Assert.False(Directory.Exists(folder));
    }

    private static string GetFileName(int n) => $"part-{n}.bin";

    private static Task WaitForSlicesHeldAsync(Swarm swarm, int slices) => swarm.UntilAsync(
        async () => await Swarm.CountSlicesAsync(swarm[0]) == slices, $"{slices} slices held in place", Model);

    private static Task WaitForWarningAsync(Swarm swarm, params string[] files) => swarm.UntilAsync(
        async () =>
        {
            var warnings = string
                .Join('\n', (await swarm[0].AskAsync("status")).GetProperty("warnings").EnumerateArray());
            return files.Any(file => warnings.Contains(file, StringComparison.Ordinal));
        },
        $"a warning about {string.Join(" or ", files)}");

    /// <summary>Returns the number of slices a node holds, as seen by the last node.</summary>
    private static async Task<int> GetAdvertisedSlicesAsync(Swarm swarm, int node)
    {
        var show = await swarm[swarm.Nodes.Count - 1].AskAsync("show", Model);
        return show.GetProperty("holders").EnumerateArray()
            .Where(h => h.GetProperty("node_id").GetString() == swarm[node].Id)
            .Sum(h => h.GetProperty("slices").GetInt32());
    }
}
