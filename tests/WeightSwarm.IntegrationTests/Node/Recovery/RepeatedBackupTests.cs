using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Lifecycle.Backups;

namespace WeightSwarm.IntegrationTests.Node.Recovery;

/// <summary><c>keys backup</c> and <c>keys restore</c>, the second time.</summary>
public sealed class RepeatedBackupTests
{
    [Fact]
    public async Task Backup_ReplacesOnlyAFileThatItSupersedes()
    {
        using var work = new WorkFolder();
        await using var node = await DaemonProcess.StartAsync(work.At("state"));
        var file = work.At("weightswarm-backup.key");
        await node.AskAsync("keys", "backup", work.At());
        await node.AskAsync("network", "create", "home");
        Assert.Contains("no-backup", $"{await node.AskAsync("status")}", StringComparison.Ordinal);

        await node.AskAsync("keys", "backup", work.At());

        Assert.Equal(2, BackupFile.Read(file).Keys.Count);
        var saved = await File.ReadAllTextAsync(file);
        await node.StopAsync();
        await File.WriteAllTextAsync(work.At("letter"), "text");
        (await node.RunAsync("keys", "backup", work.At("letter"))).Failed(5, "exists", "not a backup");
        await File.WriteAllTextAsync(Path.Combine(node.State, "weightswarm.db"), new string('x', 8192));
        (await node.RunAsync("keys", "backup", file)).Failed(5, "exists", "the network and the settings");
        File.Delete(Assert.Single(Directory.GetFiles(node.State, "founder-*.key")));
        (await node.RunAsync("keys", "backup", file)).Failed(5, "exists", "key that this node lacks");
        Assert.Equal(saved, await File.ReadAllTextAsync(file));
    }

    [Fact]
    public async Task Replace_BringsBackTheSettings_AndKeepsLaterModelsAndDisks()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var node = swarm[0];
        await node.AskAsync("limits", "set", "--monthly", "123GB");
        await node.AskAsync("keys", "backup", swarm.At("backup"));
        await node.AskAsync("limits", "set", "--monthly", "1GB");
        await node.AskAsync("decline", "--name", "org/unwanted");
        await swarm.DonateAsync(0, "50MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("own"), seed: 1, shards: 1, 100_000), "org/later");

        await RestoreAsync(node, swarm.At("backup"));

        Assert.Contains("123000000000", $"{await node.AskAsync("limits")}", StringComparison.Ordinal);
        Assert.DoesNotContain("org/unwanted", $"{await node.AskAsync("declined")}", StringComparison.Ordinal);
        Assert.Single((await node.AskAsync("donations")).GetProperty("donations").EnumerateArray());
        await swarm.WaitUntilHeldAsync(node, "org/later");
    }

    [Fact]
    public async Task NewerBackup_AfterAnOlderOne_BringsBackItsModels()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (node, stick) = (swarm[0], Directory.CreateDirectory(swarm.At("stick")).FullName);
        await node.AskAsync("keys", "backup", stick);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("own"), seed: 1, shards: 1, 100_000), "org/later");
        await node.AskAsync("keys", "backup", swarm.At("stick", "second.key"));
        await node.KillAsync();
        Directory.Delete(node.State, recursive: true);
        await node.AskAsync("keys", "restore", swarm.At("stick", "weightswarm-backup.key"));
        await node.RestartAsync();
        await swarm.DonateAsync(0, "50MB");

        await RestoreAsync(node, stick);

        await swarm.WaitUntilHeldAsync(node, "org/later");
        var donation = Assert.Single((await node.AskAsync("donations")).GetProperty("donations").EnumerateArray());
        Assert.Equal("present", donation.GetProperty("state").GetString());
        Assert.DoesNotContain("no-backup", await swarm.GetProblemsAsync(0));
    }

    private static async Task RestoreAsync(DaemonProcess node, string backup)
    {
        await node.StopAsync();
        await node.AskAsync("keys", "restore", backup, "--replace");
        await node.RestartAsync();
    }
}
