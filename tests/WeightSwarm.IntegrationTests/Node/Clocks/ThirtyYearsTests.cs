using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Clocks;

public sealed class ThirtyYearsTests
{
    private const string Model = "org/first";
    private const int Year = 366;

    [Fact]
    public async Task FirstModel_OutlivesItsFounder_EveryNode_ItsNetwork_AndEveryDatabase()
    {
        using var calendar = new ShiftedWallClock();
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3, start: calendar.Start);
        var original = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 2, ModelFolder.MiB);
        await swarm.DonateAsync(1, "50MB");
        await swarm.DonateAsync(2, "50MB");
        await swarm.AddAsync(0, original, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 3);
        var addedAt = await swarm[0].ListAsync("added_at");

        // Year 1: the founder and its key are gone, and nobody can sign the catalogue again.
        await DestroyAsync(swarm, 0);
        await calendar.RestartOnAsync(401, swarm[1], swarm[2]);
        await ReplaceAsync(swarm, calendar, old: 1);

        // Year 12, after 32-bit time has overflowed: the last original node is replaced.
        await calendar.RestartOnAsync(12 * Year, swarm[2], swarm[3]);
        await ReplaceAsync(swarm, calendar, old: 2);

        // Everyone is offline for two years.
        await calendar.RestartOnAsync(14 * Year, swarm[3], swarm[4]);
        await swarm.WaitForCopyCountAsync(swarm[3], Model, 2);

        // Year 20: one member creates a successor network, and the other joins without downloading anything.
        await calendar.RestartOnAsync(20 * Year, swarm[3], swarm[4]);
        await swarm.WaitForCopyCountAsync(swarm[3], Model, 2);
        await swarm[3].AskAsync("network", "create", "successor", "--from-current", "--yes");
        await swarm[4].AskAsync("network", "join", await swarm[3].GetInviteAsync(), "--yes");
        await swarm.WaitForCopyCountAsync(swarm[3], Model, 2);
        Assert.Equal(0, await swarm[4].GetReceivedBytesAsync());

        // Year 30: the new founder re-signs the rules, and a newcomer restores.
        await calendar.RestartOnAsync(30 * Year, swarm[3], swarm[4]);
        await swarm[3].WaitForLogAsync("Re-signed 1 catalogue records");
        await swarm.AddNodesAsync(1, calendar.Start);
        await swarm[4].InviteAsync(swarm[5]);
        await swarm.WaitForCopyCountAsync(swarm[5], Model, 2);
        await swarm[5].AssertRestoresAsync(Model, original);
        Assert.Equal(addedAt, await swarm[5].ListAsync("added_at"));
        var startedAt = (await swarm[5].AskAsync("status")).GetProperty("started_at").GetDateTimeOffset();
        Assert.True(startedAt > TimeProvider.System.GetUtcNow().AddYears(30), $"the newcomer started on {startedAt}");

        // Only two disks are left, each missing a different shard.
        foreach (var node in swarm.Nodes.Where(node => node.IsRunning).ToList())
        {
            await node.KillAsync();
            Directory.Delete(node.State, recursive: true);
        }
        string[] disks = [swarm.GetDonation(3), swarm.GetDonation(4)];
        var shards = Directory.GetFiles(original, "*.bin", SearchOption.AllDirectories);
        foreach (var (disk, shard) in disks.Zip(shards))
            File.Delete(Directory.GetFiles(disk, Path.GetFileName(shard), SearchOption.AllDirectories).Single());
        (await RunResult.RunAsync(
            ProgramUnderTest.Path,
            ["--state", swarm.At("none"), "restore", Model, swarm.At("restored"), "--from", .. disks])).Succeeded();
        ModelFolder.AssertSame(original, swarm.At("restored"));
    }

    /// <summary>A new node joins and copies the model, and an old one is destroyed.</summary>
    private static async Task ReplaceAsync(Swarm swarm, ShiftedWallClock calendar, int old)
    {
        await swarm.AddNodesAsync(1, calendar.Start);
        await swarm[old].InviteAsync(swarm.Nodes[^1]);
        await swarm.DonateAsync(swarm.Nodes.Count - 1, "50MB");
        await swarm.WaitUntilHeldAsync(swarm.Nodes[^1], Model);
        await DestroyAsync(swarm, old);
    }

    private static async Task DestroyAsync(Swarm swarm, int node)
    {
        await swarm[node].KillAsync();
        Directory.Delete(swarm[node].State, recursive: true);
        if (Directory.Exists(swarm.GetDonation(node))) Directory.Delete(swarm.GetDonation(node), recursive: true);
    }
}
