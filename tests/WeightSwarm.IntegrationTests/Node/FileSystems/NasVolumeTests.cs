using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>A container's volumes under a NAS's permissions, sizes and backups.</summary>
public sealed class NasVolumeTests
{
    private const StringComparison Ordinal = StringComparison.Ordinal;

    [NamespaceFact]
    public async Task ResetOfPermissions_GivesNobodyControl_AndIsRepairedAtTheNextStart()
    {
        await using var container = new SimulatedContainer();
        await container.StartAsync();
        await container.Node.AskAsync("network", "create", "nas");
        await container.Node.AskAsync("open");
        var id = container.Node.Id;

        (await RunResult.RunAsync("chmod", ["-R", "a+rwX", container.State])).Succeeded();
        (await container.ExecAsAsync(user: 5000, group: 5000, "pause")).Failed(5, "not-permitted", "user 4321");
        (await container.ExecAsAsync(user: 5000, group: 4322, "ping")).Succeeded();
        container.Variables["PGID"] = "4322";
        await container.StartAsync();

        Assert.Equal(id, container.Node.Id);
        Assert.False(File.Exists(Path.Combine(container.State, "web.key")));
        Assert.Equal(
            Enumerable.Repeat(UnixFileMode.UserRead | UnixFileMode.UserWrite, 2),
            Directory.GetFiles(container.State, "*.key").Select(File.GetUnixFileMode));
        (await container.ExecAsAsync(user: 5000, group: 4322, "pause")).Failed(5, "not-permitted");
    }

    [NamespaceFact]
    public async Task VolumeThatForbidsChmod_IsReported_AndGivesNobodyControl()
    {
        Prerequisites.RequireTool("bindfs");
        await using var container = new SimulatedContainer();
        string[] mount = ["--chmod-deny", "--perms=a+rwX", container.CreateFolder("real"), container.State];
        (await RunResult.RunAsync("bindfs", mount)).Succeeded();
        try
        {
            await container.StartAsync();
            (await container.ExecAsync("config", "set", "network.announce-host", "192.0.2.1")).Succeeded();
            await container.Node.AskAsync("open");

            Assert.False(File.Exists(Path.Combine(container.State, "web.key")));
            (await container.ExecAsAsync(user: 5000, group: 5000, "pause")).Failed(5, "not-permitted");
            Assert.Contains("key-readable", (await container.ExecAsync("doctor")).Output, Ordinal);
        }
        finally
        {
            await RunResult.RunAsync("umount", ["--lazy", container.State]);
        }
    }

    [NamespaceFact]
    public async Task PercentageInVariable_IsMeasuredOnce_AndAgainWhenItChanges()
    {
        using var disk = new TmpfsVolume(100_000_000);
        using var work = new WorkFolder();
        await using var node = await DaemonProcess.StartAsync(work.At("state"), Donate("50,5%"));
        await WaitForQuotaAsync(49_000_000);
        ModelFolder.Write(disk.Folder, "photos", 20_500_000, seed: 1);

        // The second folder is applied after the first, so it shows when that has happened.
        await node.TerminateAsync(TimeSpan.FromSeconds(60));
        await node.RestartAsync(Donate("50,5%,1,5MB"));
        await WaitForQuotaAsync(49_000_000, 1_500_000);

        await node.TerminateAsync(TimeSpan.FromSeconds(60));
        await node.RestartAsync(Donate("all"));
        await WaitForQuotaAsync(77_000_000, 1_500_000);

        DaemonStart Donate(string size) => new() { Wrapper = ["env", $"WEIGHTSWARM_DONATE={disk.Folder}={size}"] };

        Task WaitForQuotaAsync(params long[] bytes) => Eventually.True(
            async () => (await node.AskAsync("donations")).GetProperty("donations").EnumerateArray()
                .Select(donation => donation.GetProperty("quota_bytes").GetInt64()).SequenceEqual(bytes),
            TimeSpan.FromSeconds(60), () => $"expected {string.Join(", ", bytes)}\n{node.LogTail}");
    }

    [NamespaceFact]
    public async Task Backup_ThatWouldVanish_IsNotCounted_AndRestoreNamesTheHostsCommand()
    {
        using var memory = new TmpfsVolume(10_000_000);
        await using var container = new SimulatedContainer();
        container.Volumes[container.CreateFolder("tmp")] = memory.Folder;
        await container.StartAsync();
        await container.Node.AskAsync("network", "create", "nas");

        var saved = (await container.ExecAsync("keys", "backup", container.At("tmp"))).Succeeded();

        Assert.Contains("lost when the container", saved.Output, Ordinal);
        Assert.Contains("no-backup", (await container.ExecAsync("status")).Output, Ordinal);
        (await container.ExecAsync("keys", "restore", container.At("tmp"), "--replace"))
            .Failed(5, "keys", "docker run", "keys restore /backup/weightswarm-backup.key --replace");
    }
}
