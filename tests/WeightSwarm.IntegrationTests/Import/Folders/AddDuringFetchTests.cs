using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Import.Folders;

/// <summary>
/// The owner adds a model in place while the node is about to fetch it. The fetch preparation finishes after the
/// owner's files are being served, and must not replace them.
/// </summary>
public sealed class AddDuringFetchTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task Model_AddedWhileItsFetchIsPrepared_IsServedFromTheOwnersFiles_AndAudited()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var folders = Enumerable.Range(0, 2)
            .Select(n => ModelFolder.Create(swarm.At($"model{n}"), seed: 1, shards: 2, ModelFolder.MiB)).ToList();
        await swarm.AddAsync(0, folders[0], Model);
        await swarm.WaitForCopiesAsync(swarm[1], Model, 1);
        // Freeze the only node with the manifest, so that the preparation blocks until it resumes.
        await swarm[0].SignalAsync("STOP");
        await swarm.DonateAsync(1, "100MB");
        await swarm.CatchAsync(
            async () => await CountFetchingAsync(swarm[1]) > 0 || await IsPeerOfflineAsync(swarm[1]),
            "the planner to select the model");
        await swarm[1].AskAsync("add", folders[1], "--name", Model);
        await swarm[0].SignalAsync("CONT");

        await swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(swarm[0], Model)).GetProperty("copies") is var copies
                && copies.GetProperty("counted").GetInt32() == 2 && copies.GetProperty("verified").GetInt32() == 2,
            "both copies to be verified", Model);
        await swarm.UntilAsync(async () => await CountFetchingAsync(swarm[1]) == 0, "nothing to be fetched", Model);
        Assert.Equal(0, (await swarm[1].RunAsync("verify", Model)).ExitCode);
    }

    private static async Task<bool> IsPeerOfflineAsync(DaemonProcess node) =>
        (await node.AskAsync("peers")).GetProperty("peers")[0].GetProperty("liveness").GetString() != "online";

    private static async Task<int> CountFetchingAsync(DaemonProcess node) =>
        (await node.AskAsync("status")).GetProperty("slices_fetching").GetInt32();
}
