using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Recovery;

/// <summary>
/// The procedures in docs/recovery.md for backing up a node's keys, moving it and recovering from a lost disk.
/// </summary>
public sealed class NodeRecoveryTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task Node_RestoredFromKey_KeepsIdAndDownloadsNothing()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm.DonateAsync(1, "100MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 1, shards: 3, ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var (id, held) = (swarm[1].Id, await Swarm.CountSlicesAsync(swarm[1]));

        await LoseStateAsync(swarm, 1);
        await swarm[1].RestartAsync();
        Assert.Equal(id, swarm[1].Id);
        await swarm.JoinAsync([swarm[1]]);
        await swarm.DonateAsync(1, "100MB");
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == held, "all slices to be held again", Model);
        Assert.Equal(0, await swarm[1].GetReceivedBytesAsync());
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
    }

    [Fact]
    public async Task Founder_RestoredFromKey_CanAddCurators()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2);
        var invite = (await swarm[1].AskAsync("invite")).GetProperty("invite").GetString()!;
        await LoseStateAsync(swarm, 0);
        await swarm[0].RestartAsync();
        await swarm[0].AskAsync("network", "join", invite);
        await swarm.WaitForPeersAsync(swarm[0], 1);
        await swarm[0].AskAsync("network", "curator", "add", swarm[1].Id);
        await swarm[1].WaitUntilCuratorAsync();
    }

    [Fact]
    public async Task Node_MovedWithTar_KeepsIdAndCopies()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await swarm[1].AskAsync("donate", "100MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("model"), seed: 2, shards: 3, ModelFolder.MiB), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var (id, held) = (swarm[1].Id, await Swarm.CountSlicesAsync(swarm[1]));

        await swarm[1].TerminateAsync(TimeSpan.FromSeconds(30));
        var (state, packed) = (swarm[1].State, swarm.At("node.tar"));
        (await RunResult.RunAsync("tar", ["-C", state, "-cf", packed, "."])).Succeeded();
        Directory.Delete(state, recursive: true);
        Directory.CreateDirectory(state);
        (await RunResult.RunAsync("tar", ["-C", state, "-xpf", packed])).Succeeded();
        await swarm[1].RestartAsync();
        Assert.Equal(id, swarm[1].Id);
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == held, "all slices to be held again", Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.Equal(0, await swarm[1].GetReceivedBytesAsync());
    }

    /// <summary>Kills a node and reduces its state folder to the keys, as if restored from a backup.</summary>
    private static async Task LoseStateAsync(Swarm swarm, int node)
    {
        await swarm[node].KillAsync();
        var (state, backup) = (swarm[node].State, Directory.CreateDirectory(swarm.At("safe")).FullName);
        foreach (var key in Directory.EnumerateFiles(state, "*.key"))
            File.Copy(key, Path.Combine(backup, Path.GetFileName(key)));
        Directory.Delete(state, recursive: true);
        Directory.Move(backup, state);
    }
}
