using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>An unavailable volume, and a state folder that is older than the volume.</summary>
public sealed class UnavailableVolumeTests
{
    private const string Model = "org/model";
    private const int ShardMiB = 3, Slices = 3 * ShardMiB + 2;

    [Fact]
    public async Task MissingDonation_IsUnavailable_AndServedAgainWhenItReturns()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await AddAsync(swarm);
        var (donation, aside) = (swarm.GetDonation(1), swarm.At("aside"));
        // Restart, so that reads go to the disk and not through a file that is already open.
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Directory.Move(donation, aside);
        await WaitForStateAsync(swarm, "away");
        Assert.Equal(Slices, await Swarm.CountSlicesAsync(swarm[1]));
        await swarm.UntilAsync(
            async () => (await WhyAsync(swarm[0])).Contains("volume unavailable for", StringComparison.Ordinal),
            "the other node to report the volume as unavailable", Model);
        Assert.False(Directory.Exists(donation), "the daemon recreated the missing volume's folder");

        // An empty folder at the same path is not mistaken for the volume.
        Directory.CreateDirectory(donation);
        await WaitForStateAsync(swarm, "away");
        Assert.Empty(Directory.EnumerateFileSystemEntries(donation));
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        await WaitForStateAsync(swarm, "away");
        Assert.Equal(Slices, await Swarm.CountSlicesAsync(swarm[1]));
        Directory.Delete(donation);

        Directory.Move(aside, donation);
        await WaitForStateAsync(swarm, "present");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.Equal(0, await swarm[1].GetReceivedBytesAsync());
        await AssertRestoresAloneAsync(swarm);
    }

    [Fact]
    public async Task MissingDonation_AfterTheGracePeriod_IsReplacedByAnotherNode()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        await AddAsync(swarm);
        await swarm.DonateAsync(2, "50MB");
        Directory.Move(swarm.GetDonation(1), swarm.At("aside"));
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[2]) == Slices, "another node to take its place", Model);
    }

    [Fact]
    public async Task StateFolderRestoredFromBackup_AdvertisesOnlyReverifiedSlices()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2);
        await AddAsync(swarm);
        // A kill could interrupt the update of the donation's marker, which leaves the backup valid for one more run.
        await swarm[1].TerminateAsync(TimeSpan.FromSeconds(30));
        await CopyAsync(swarm[1].State, swarm.At("backup"));
        // A later run loses one file, which the backup still lists.
        await swarm[1].RestartAsync();
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var id = swarm[1].Id;
        await swarm[1].KillAsync();
        File.Delete(Directory.EnumerateFiles(
            swarm.GetDonation(1), "model-00002-of-00003.bin", SearchOption.AllDirectories).Single());
        Directory.Delete(swarm[1].State, recursive: true);
        Directory.Move(swarm.At("backup"), swarm[1].State);
        await swarm[0].SignalAsync("STOP");
        await swarm[1].RestartAsync();
        Assert.Equal(id, swarm[1].Id);
        await swarm[1].WaitForLogAsync("the database is older than");
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == Slices - ShardMiB,
            "the remaining files to be verified", Model);
        await swarm[0].SignalAsync("CONT");
        // Check this node first: the other still shows its state from before it was stopped.
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == Slices, "the lost file to be fetched", Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        Assert.InRange(
            await swarm[1].GetReceivedBytesAsync(), ShardMiB * ModelFolder.MiB, (ShardMiB + 1) * ModelFolder.MiB);
        await AssertRestoresAloneAsync(swarm);
    }

    private static async Task AddAsync(Swarm swarm)
    {
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 3, ShardMiB * ModelFolder.MiB);
        await swarm.DonateAsync(1, "50MB");
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
    }

    private static Task WaitForStateAsync(Swarm swarm, string state) => swarm.UntilAsync(
        async () => (await swarm[1].AskAsync("donations")).GetProperty("donations")[0]
            .GetProperty("state").GetString() == state, $"the donation to be {state}", Model);

    private static async Task<string> WhyAsync(DaemonProcess node) => (await node.RunAsync("why", Model)).Output;

    private static async Task CopyAsync(string from, string to) =>
        (await RunResult.RunAsync("cp", ["-a", from, to])).Succeeded();

    private static async Task AssertRestoresAloneAsync(Swarm swarm)
    {
        await swarm[0].KillAsync();
        var result = await swarm[1].RunAsync("restore", Model, swarm.At("restored"));
        Assert.True(result.ExitCode == 0, $"{result}\n{swarm[1].LogTail}");
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }
}
