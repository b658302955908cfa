using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Recovery;

public sealed class RestoredDonationTests
{
    [Fact]
    public async Task OldInvite_YieldsToTheNetworkOnTheDisk()
    {
        await using var other = await Swarm.StartAsync(1, copies: 1);
        var (disk, backup) = (other.At("surviving"), other.At("backup"));
        Directory.CreateDirectory(disk);
        await using var node = await DaemonProcess.StartAsync(other.At("restored"));
        await node.AskAsync("donate", "100MB", disk);
        await node.AskAsync("keys", "backup", backup);
        await node.AskAsync("network", "create", "later");
        await other.UntilAsync(
            () => Task.FromResult(File.Exists(DonationStructure.GetCataloguePath(disk))), "the catalogue on the disk");
        await node.StopAsync();
        Directory.Delete(node.State, recursive: true);
        await node.AskAsync("keys", "restore", backup);

        await node.RestartAsync(new() { Wrapper = ["env", $"WEIGHTSWARM_INVITE={await other.InviteAsync()}"] });

        await node.WaitForLogAsync("Rejoined the network that a donated disk names");
        await other.UntilAsync(
            async () => $"{(await node.AskAsync("status")).GetProperty("network").GetProperty("name")}" == "later",
            "the later network");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LateDisk_KeepsItsSize_UntilTheVariableChanges(bool hasOnlyKeys)
    {
        using var work = new WorkFolder();
        var (disk, backup) = (work.At("disk"), work.At("backup"));
        Directory.CreateDirectory(disk);
        await using var node = await DaemonProcess.StartAsync(work.At("state"), Donate("5MB"));
        await WaitForQuotaAsync(5_000_000);
        await node.AskAsync("donate", "100MB", disk);
        await Eventually.True(
            async () => (await File.ReadAllTextAsync(Path.Combine(disk, ".weightswarm-donation")))
                .Contains("100000000", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60), () => "the marker to have the new quota");
        await node.StopAsync();
        await node.AskAsync("keys", "backup", backup);
        var text = await File.ReadAllTextAsync(backup);
        if (hasOnlyKeys) await File.WriteAllTextAsync(backup, text.Split("-----BEGIN WEIGHTSWARM NODE")[0]);
        Directory.Delete(node.State, recursive: true);
        Directory.Move(disk, work.At("drawer"));
        Directory.CreateDirectory(disk);

        await node.AskAsync("keys", "restore", backup);
        await node.RestartAsync(Donate("5MB"));
        await node.WaitForLogAsync("The disk may be missing");
        Assert.Empty(Directory.GetFileSystemEntries(disk));

        Directory.Delete(disk);
        Directory.Move(work.At("drawer"), disk);
        await node.AskAsync("config", "reload");
        await WaitForQuotaAsync(100_000_000);

        await node.StopAsync();
        await node.RestartAsync(Donate("70MB"));
        await WaitForQuotaAsync(70_000_000);

        DaemonStart Donate(string size) => new() { Wrapper = ["env", $"WEIGHTSWARM_DONATE={disk}={size}"] };

        Task WaitForQuotaAsync(long bytes) => Eventually.True(
            async () => (await node.AskAsync("donations")).GetProperty("donations").EnumerateArray()
                .Any(donation => donation.GetProperty("quota_bytes").GetInt64() == bytes),
            TimeSpan.FromSeconds(60), () => $"a quota of {bytes} bytes");
    }
}
