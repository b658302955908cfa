using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Recovery;

public sealed class KeyBackupTests
{
    [Fact]
    public async Task Backup_MakesANewInstallationTheFounderAgain()
    {
        using var work = new WorkFolder();
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var (founder, id, file) = (swarm[0], swarm[0].Id, work.At("backup.key"));
        await founder.AskAsync("keys", "backup", file);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        (await swarm[1].RunAsync("keys", "backup", file)).Failed(5, "exists", file);
        await founder.KillAsync();

        await using var fresh = await DaemonProcess.StartAsync(work.At("state"));
        (await fresh.RunAsync("keys", "restore", file, "--replace")).Failed(5, "keys", "Stop the daemon");
        await fresh.KillAsync();
        await File.WriteAllTextAsync(work.At("cut"), (await File.ReadAllTextAsync(file))[..^50]);
        (await fresh.RunAsync("keys", "restore", work.At("cut"), "--replace")).Failed(2, "bad-backup", "damaged");
        (await fresh.RunAsync("keys", "restore", file)).Failed(5, "has-key", "--replace");
        await fresh.AskAsync("keys", "restore", file, "--replace");
        Assert.Single(Directory.GetFiles(fresh.State, "replaced-*.key"));

        await fresh.RestartAsync();
        await fresh.AskAsync("network", "join", (await swarm[1].AskAsync("invite")).GetProperty("invite").GetString()!);
        Assert.Equal(id, (await fresh.AskAsync("status")).GetProperty("node_id").GetString());
        await swarm.UntilAsync(
            async () => (await fresh.RunAsync("network", "set", "--copies", "2")).ExitCode == 0,
            "the restored founder to change the rules");
    }
}
