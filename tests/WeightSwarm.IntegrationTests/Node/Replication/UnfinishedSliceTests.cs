using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>A normal-sized slice takes long to fetch, so its downloaded pieces must survive a kill.</summary>
public sealed class UnfinishedSliceTests
{
    private const string Name = "org/model";

    [Fact]
    public async Task Daemon_KilledMidSlice_FetchesOnlyMissingPieces()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "16MiB");
        ModelFolder.Write(swarm.At("model"), "a.bin", 16 * ModelFolder.MiB, seed: 5);
        await swarm[1].AskAsync("limits", "set", "--down", "2MB");
        await swarm.DonateAsync(1, "100MB");
        var model = await CrashModel.AddAsync(swarm[0], swarm.At("model"), Name);
        Assert.Equal(1, model.Slices);
        var folder = DonationStructure.GetModelFolder(swarm.GetDonation(1), model.Id);
        await swarm.CatchAsync(
            () => Task.FromResult(model.GetIntactBytes(folder, 0) >= 3 * model.PieceLength), "three pieces", Name);
        await swarm[1].KillAsync();
        var downloaded = model.GetIntactBytes(folder, 0);
        Assert.InRange(downloaded, 3 * model.PieceLength, model.GetSliceBytes(0) - 1);

        await swarm[1].RestartAsync();
        Assert.Equal(0, await Swarm.CountSlicesAsync(swarm[1]));
        await swarm[1].AskAsync("limits", "clear");
        await swarm.WaitForCopiesAsync(swarm[0], Name, 2);
        Assert.InRange(
            await swarm[1].GetReceivedBytesAsync(), 1, model.GetSliceBytes(0) - downloaded + model.PieceLength / 4);
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("restore", Name, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }
}
