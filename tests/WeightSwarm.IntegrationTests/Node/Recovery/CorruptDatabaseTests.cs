using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Recovery;

/// <summary>
/// At startup, a damaged database is moved aside and recovered from its backup or, without one, from its readable
/// remains and the node's folders. Slices are verified before they are held again.
/// </summary>
public sealed class CorruptDatabaseTests
{
    private const string Model = "org/model";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task NodeWithDamagedDatabase_Starts_AndRecoversItsSlices(bool hasBackup)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2);
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 6, ModelFolder.MiB);
        var added = await swarm.AddAsync(0, folder, Model);
        var slices = added.GetProperty("model").GetProperty("slices").GetInt32();
        await swarm.DonateAsync(1, "50MB");
        await swarm.WaitForCopiesAsync(swarm[2], Model, 2);

        // No other holder is running during each recovery, so the data can only come from the node's own disk.
        await swarm[0].TerminateAsync(TimeSpan.FromSeconds(30));
        await swarm[1].TerminateAsync(TimeSpan.FromSeconds(30));
        await StartDamagedAsync(swarm[1], hasBackup);
        await WaitForSlicesAsync(swarm, 1, slices);
        Assert.Equal(50_000_000, (await swarm[1].AskAsync("donations"))
            .GetProperty("donations")[0].GetProperty("quota_bytes").GetInt64());

        await swarm[1].KillAsync();
        await StartDamagedAsync(swarm[0], hasBackup);
        await WaitForSlicesAsync(swarm, 0, slices);
        var network = (await swarm[0].AskAsync("network", "show")).GetProperty("network");
        Assert.True(network.GetProperty("founder").GetBoolean());
        var more = ModelFolder.Create(swarm.At("more"), seed: 2, shards: 1, 5000);
        Assert.False((await swarm.AddAsync(0, more, "org/more")).GetProperty("existing").GetBoolean());
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    [Fact]
    public async Task DonationJustBeforeAStop_IsInTheBackup()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var backup = Path.Combine(swarm[0].State, "weightswarm.db.copy");
        // After a restart, only one backup is due.
        await swarm[0].StopAsync();
        File.Delete(backup);
        await swarm[0].RestartAsync();
        await swarm.UntilAsync(() => Task.FromResult(File.Exists(backup)), "the backup");

        await swarm.DonateAsync(0, "50MB");
        await swarm[0].StopAsync();
        await StartDamagedAsync(swarm[0], hasBackup: true);

        Assert.Single((await swarm[0].AskAsync("donations")).GetProperty("donations").EnumerateArray());
    }

    private static Task WaitForSlicesAsync(Swarm swarm, int node, int slices) => swarm.UntilAsync(
        async () => await Swarm.CountSlicesAsync(swarm[node]) == slices, $"{slices} slices verified again", Model);

    private static async Task StartDamagedAsync(DaemonProcess node, bool hasBackup)
    {
        var (id, database) = (node.Id, Path.Combine(node.State, "weightswarm.db"));
        Assert.True(File.Exists($"{database}.copy"), "the database has no backup");
        if (!hasBackup) File.Delete($"{database}.copy");
        using (var file = SharedFile.OpenWrite(database)) file.SetLength(file.Length - 5 * 4096);
        var damaged = ModelFolder.ComputeSha256(database);

        await node.RestartAsync();

        Assert.Equal(id, node.Id);
        Assert.Equal(damaged, ModelFolder.ComputeSha256($"{database}.damaged-1"));
        var warnings = (await node.AskAsync("status")).GetProperty("warnings").EnumerateArray()
            .Select(w => w.GetString()!);
        Assert.Contains(warnings, w => w.StartsWith("The database was damaged", StringComparison.Ordinal)
            && w.Contains(hasBackup ? "its backup of" : "could still be read", StringComparison.Ordinal));
    }
}
