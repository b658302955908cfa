using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>A model's folder disappears while the node has free space elsewhere, and later returns.</summary>
public sealed class ReturningFolderTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task ReturningFolder_IsServedInsteadOfPartialCopy()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, 3 * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        var slices = await Swarm.CountSlicesAsync(swarm[0]);
        await swarm.DonateAsync(1, "50MB");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Directory.Move(folder, swarm.At("away"));
        await WaitForSlicesHeldAsync(held => held == 0, "the missing folder to be noticed");
        await swarm.FetchFragmentAsync(0, "3MB", Model, slices: 1);
        await swarm[1].KillAsync();

        Directory.Move(swarm.At("away"), folder);

        await WaitForSlicesHeldAsync(held => held == slices, "the last complete copy to be served");
        await swarm[0].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));

        // The partial copy does not prevent the donation from ending.
        await swarm.DonateAsync(0, "0");
        await swarm[0].WaitForLogAsync($"(served from {folder})");
        await swarm.UntilAsync(
            async () => (await swarm[0].AskAsync("donations")).GetProperty("donations").GetArrayLength() == 0,
            "the donation to end");
        Assert.Equal(slices, await Swarm.CountSlicesAsync(swarm[0]));

        Task WaitForSlicesHeldAsync(Func<int, bool> condition, string description) =>
            swarm.UntilAsync(async () => condition(await Swarm.CountSlicesAsync(swarm[0])), description, Model);
    }

    [Fact]
    public async Task ReturningVolume_IsCombinedWithSlicesFetchedIntoAnotherDonation()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        ModelFolder.Write(swarm.At("model"), "a.bin", 12 * ModelFolder.MiB, seed: 2);
        await swarm.AddAsync(0, swarm.At("model"), Model);
        await swarm.FetchFragmentAsync(1, "5MiB", Model, slices: 2);
        Directory.Move(swarm.GetDonation(1), swarm.At("away"));
        await swarm[1].WaitForLogAsync("has become unavailable");

        await swarm[1].AskAsync("donate", "50MB", swarm.At("other"));

        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 6, "the other slices", Model);
        Directory.Move(swarm.At("away"), swarm.GetDonation(1));
        await swarm[1].WaitForLogAsync("is available again");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }
}
