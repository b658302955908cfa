using System.Text;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Recovery;

/// <summary><c>keys backup</c>, the loss of the state folder, and <c>keys restore</c>.</summary>
public sealed class NodeBackupTests
{
    private const string NodeBlock = "-----BEGIN WEIGHTSWARM NODE";

    [Fact]
    public async Task Restore_RejectsBadInput_AndThenMakesANewInstallationTheFounderAgain()
    {
        using var work = new WorkFolder();
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 1);
        var (founder, id, file) = (swarm[0], swarm[0].Id, work.At("backup.key"));
        await founder.AskAsync("keys", "backup", file);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        (await swarm[1].RunAsync("keys", "backup", file)).Failed(5, "exists", file);
        await founder.KillAsync();

        await using var fresh = await DaemonProcess.StartAsync(work.At("state"));
        await fresh.AskAsync("network", "create", "mistake");
        (await fresh.RunAsync("keys", "restore", file, "--replace")).Failed(5, "keys", "Stop the daemon");
        await fresh.KillAsync();
        var text = await File.ReadAllTextAsync(file);
        var at = text.IndexOf('\n', text.Length / 2) + 1;
        foreach (var damaged in new[] { text[..^50], $"{text[..at]}{(text[at] == 'B' ? 'C' : 'B')}{text[(at + 1)..]}" })
        {
            await File.WriteAllTextAsync(work.At("bad"), damaged);
            (await fresh.RunAsync("keys", "restore", work.At("bad"), "--replace"))
                .Failed(2, "bad-backup", "Its keys are intact");
        }
        (await fresh.RunAsync("keys", "restore", file)).Failed(5, "has-key", "--replace");
        await fresh.AskAsync("keys", "restore", file, "--replace");
        Assert.Single(Directory.GetFiles(fresh.State, "replaced-*.key"));
        Assert.Contains("weightswarm.db", Directory.GetFiles(
            Assert.Single(Directory.GetDirectories(fresh.State, "replaced-*"))).Select(Path.GetFileName));

        await fresh.RestartAsync();
        Assert.Equal(id, (await fresh.AskAsync("status")).GetProperty("node_id").GetString());
        await fresh.AskAsync("network", "set", "--copies", "2");
        await swarm.WaitForPeersAsync(fresh, others: 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OldBackup_WithTheDisk_GivesTodaysCatalogue_AndNoOldOrder(bool isPrivate)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var node = swarm[0];
        if (isPrivate) await node.AskAsync("network", "create", "closed", "--from-current", "--private", "--yes");
        await using var hub = await HubUnderTest.StartAsync(
            Create(swarm, "kept", 1), Create(swarm, "withdrawn", 2), Create(swarm, "later", 3));
        await swarm.DonateAsync(0, "50MB");
        foreach (var name in new[] { "org/kept", "org/withdrawn" }) await node.AskAsync("add", name, "--hub", hub.Url);
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("own"), seed: 4, shards: 1, 100_000), "org/own");
        await node.AskAsync("labels", "set", "--name", "attic");
        await node.AskAsync("limits", "set", "--monthly", "2TB");
        await node.AskAsync("decline", "--name", "org/unwanted");
        await node.AskAsync("notify", "add", $"{hub.Url}/alerts");
        await node.AskAsync("pin", "org/kept");
        await node.AskAsync("drain", "--deadline", "1h", "--yes");
        await node.AskAsync("keys", "backup", swarm.At("backup"));

        await node.AskAsync("drain", "cancel");
        await node.AskAsync("withdraw", "org/withdrawn");
        await node.AskAsync("rm", "org/withdrawn", "--yes");
        await node.AskAsync("network", "set", "--copies", "2");
        await swarm.DonateAsync(0, "40MB");
        await node.AskAsync("add", "org/later", "--hub", hub.Url);
        await WaitUntilOnDiskAsync(swarm, "org/later");
        var network = (await node.AskAsync("network")).GetProperty("network").GetProperty("network_id").GetString()!;
        var requests = hub.CountRequests("signed");
        await ReinstallAsync(node, swarm.At("backup"));

        string[] active = ["org/kept", "org/later", "org/own"];
        Assert.Equal(
            active.Select(name => $"{name} active"),
            (await node.ListAsync("state")).Where(line => line != "org/withdrawn withdrawn"));
        foreach (var name in active) await swarm.WaitForCopiesAsync(node, name, 1);
        Assert.Equal(requests, hub.CountRequests("signed"));
        Assert.Equal(2, (await Swarm.GetHealthAsync(node, "org/later")).GetProperty("target_copies").GetInt32());
        Assert.False((await node.AskAsync("drain", "show")).GetProperty("draining").GetBoolean());
        var donation = (await node.AskAsync("donations")).GetProperty("donations").EnumerateArray().Single();
        Assert.Equal(40_000_000, donation.GetProperty("quota_bytes").GetInt64());
        (string Command, string Value)[] settings =
        [
            ("network", network), ("labels", "attic"), ("limits", "2000000000000"), ("declined", "org/unwanted"),
            ("notify", "127.0.0.1"), ("ls", "\"pinned\": true"),
        ];
        foreach (var (command, value) in settings)
            Assert.Contains(value, $"{await node.AskAsync(command)}", StringComparison.Ordinal);
        var onDisk = await File.ReadAllBytesAsync(DonationStructure.GetCataloguePath(swarm.GetDonation(0)));
        Assert.Equal(-1, onDisk.AsSpan().IndexOf("org/later"u8));
    }

    [Fact]
    public async Task Add_WritesToOneDisk_AndSurvivesTheLossOfTheDatabase()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (node, database) = (swarm[0], Path.Combine(swarm[0].State, "weightswarm.db"));
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "fetched", 1));
        await swarm.DonateAsync(0, "50MB");
        await node.AskAsync("donate", "50KB", swarm.At("asleep"));
        var other = DonationStructure.GetCataloguePath(swarm.At("asleep"));
        // After a restart, only one backup is due. The first pass brings every disk up to date, so it must be over.
        await node.StopAsync();
        File.Delete($"{database}.copy");
        File.Delete(other);
        await node.RestartAsync();
        await swarm.UntilAsync(() => Task.FromResult(File.Exists(other)), "the second disk's catalogue");
        await swarm.UntilAsync(() => Task.FromResult(File.Exists($"{database}.copy")), "the backup");
        var before = (File.GetLastWriteTimeUtc(other), File.GetLastWriteTimeUtc($"{database}.copy"));

        await node.AskAsync("add", "org/fetched", "--hub", hub.Url);
        await WaitUntilOnDiskAsync(swarm, "org/fetched");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("own"), seed: 4, shards: 1, 100_000), "org/own");
        await WaitUntilOnDiskAsync(swarm, "org/own");
        await node.StopAsync();

        Assert.Equal(before, (File.GetLastWriteTimeUtc(other), File.GetLastWriteTimeUtc($"{database}.copy")));
        File.Delete(DonationStructure.GetCataloguePath(swarm.GetDonation(0)));
        await File.WriteAllTextAsync(database, "no database");
        await node.RestartAsync();
        Assert.NotEqual("lost", (await Swarm.GetHealthAsync(node, "org/fetched")).GetProperty("risk").GetString());
        foreach (var name in new[] { "org/fetched", "org/own" }) await swarm.WaitForCopiesAsync(node, name, 1);
    }

    [Fact]
    public async Task KeysOnlyBackup_SaysWhatItLacks_AndTheDiskBringsBackTheNetwork()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var node = swarm[0];
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "kept", 1));
        await swarm.DonateAsync(0, "50MB");
        await node.AskAsync("add", "org/kept", "--hub", hub.Url);
        await WaitUntilOnDiskAsync(swarm, "org/kept");
        await node.AskAsync("keys", "backup", swarm.At("backup"));
        await File.WriteAllTextAsync(
            swarm.At("keys"), (await File.ReadAllTextAsync(swarm.At("backup"))).Split(NodeBlock)[0]);
        await node.KillAsync();
        Directory.Delete(node.State, recursive: true);

        var restored = await CommandLineUnderTest.RunAsync(
            ["--state", node.State, "keys", "restore", swarm.At("keys")]);
        await node.RestartAsync();
        await swarm.DonateAsync(0, "50MB");

        Assert.Contains("decline and follow rules", restored.Succeeded().Output, StringComparison.Ordinal);
        await swarm.WaitForCopyCountAsync(node, "org/kept", 1);
        await node.AskAsync("network", "set", "--copies", "2");
    }

    [Fact]
    public async Task Restore_KeepsANewerDatabase_WhenOnlyTheKeyWasLost()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var (node, id) = (swarm[0], swarm[0].Id);
        await node.AskAsync("keys", "backup", swarm.At("backup"));
        await node.AskAsync("decline", "--name", "org/later");
        await node.StopAsync();
        await File.WriteAllTextAsync(Path.Combine(node.State, "node.key"), "damaged");

        var restored = await node.AskAsync("keys", "restore", swarm.At("backup"), "--replace");
        await node.RestartAsync();

        Assert.False(restored.GetProperty("has_settings").GetBoolean());
        Assert.Equal(id, node.Id);
        Assert.Contains("org/later", $"{await node.AskAsync("declined")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task MissingOrReturnedDisk_IsNotUsed_AndItsCommandIsPrinted()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var node = swarm[0];
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "kept", 1));
        await swarm.DonateAsync(0, "50MB");
        await node.AskAsync("add", "org/kept", "--hub", hub.Url);
        await node.AskAsync("donate", "1KB", swarm.At("unplugged"));
        await node.AskAsync("keys", "backup", swarm.At("backup"));
        await node.AskAsync("donate", "0", swarm.GetDonation(0));
        await node.KillAsync();
        Directory.Move(swarm.At("unplugged"), swarm.At("drawer"));
        Directory.Delete(node.State, recursive: true);

        var restored = await node.AskAsync("keys", "restore", swarm.At("backup"));

        Assert.Empty(restored.GetProperty("donations").EnumerateArray());
        Assert.Collection(
            restored.GetProperty("warnings").EnumerateArray().Select(warning => warning.GetString()),
            text => Assert.Contains($"donate 1000B {swarm.At("unplugged")}", text, StringComparison.Ordinal),
            text => Assert.Contains($"donate 50MB {swarm.GetDonation(0)}", text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Drill_LeavesADiskInUseAlone_UntilItsNodeHasStopped()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        await swarm.DonateAsync(0, "50MB");
        await swarm[0].AskAsync("keys", "backup", swarm.At("backup"));

        var restored = (await CommandLineUnderTest.RunAsync(
            ["--state", swarm.At("spare"), "--json", "keys", "restore", swarm.At("backup")])).Succeeded().Json;

        Assert.Empty(restored.GetProperty("donations").EnumerateArray());
        Assert.Contains("is in use", $"{restored.GetProperty("warnings")}", StringComparison.Ordinal);
        await using var spare = await DaemonProcess.StartAsync(swarm.At("spare"));
        (await spare.RunAsync("donate", "50MB", swarm.GetDonation(0))).Failed(5, "in-use", swarm.GetDonation(0));
        await swarm[0].KillAsync();
        await spare.AskAsync("donate", "50MB", swarm.GetDonation(0));
    }

    [Fact]
    public async Task FollowRule_Continues_AndChargesWhatItAddedAfterTheBackup()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1);
        var node = swarm[0];
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "first", 1));
        await swarm.DonateAsync(0, "50MB");
        await node.AskAsync("follow", "org", "--hub", hub.Url, "--budget", "10MB");
        await swarm.WaitUntilHeldAsync(node, "org/first");
        await node.AskAsync("keys", "backup", swarm.At("backup"));
        hub.Add(Create(swarm, "second", 2));
        await swarm.WaitUntilHeldAsync(node, "org/second");
        await WaitUntilOnDiskAsync(swarm, "org/second");

        await ReinstallAsync(node, swarm.At("backup"));
        hub.Add(Create(swarm, "third", 3));

        await swarm.UntilAsync(
            async () => (await node.AskAsync("follow")).GetProperty("rules")[0]
                .GetProperty("budget_used_bytes").GetInt64() is > 300_000 and < 400_000,
            "the rule to charge all three models once");
    }

    [Fact]
    public async Task DeletedDonation_StopsCounting_WithoutTheGracePeriodOfAnUnpluggedDisk()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 1, timings: "real");
        await using var hub = await HubUnderTest.StartAsync(Create(swarm, "kept", 1));
        await swarm.DonateAsync(0, "50MB");
        await swarm[0].AskAsync("add", "org/kept", "--hub", hub.Url);
        await swarm.WaitForCopiesAsync(swarm[0], "org/kept", 1);

        // A rename first, so that the daemon cannot create files during the deletion.
        Directory.CreateDirectory(swarm.At("trash"));
        Directory.Move(swarm.GetDonation(0), swarm.At("trash", "donation"));
        Directory.Delete(swarm.At("trash"), recursive: true);

        await swarm.UntilAsync(
            async () => (await Swarm.GetHealthAsync(swarm[0], "org/kept")).GetProperty("copies")
                .GetProperty("counted").GetInt32() == 0, "the copy to stop counting");
    }

    private static HubRepository Create(Swarm swarm, string name, int seed) =>
        new($"org/{name}", ModelFolder.Create(swarm.At("hub", name), seed, shards: 1, 100_000));

    private static async Task ReinstallAsync(DaemonProcess node, string backup)
    {
        await node.KillAsync();
        Directory.Delete(node.State, recursive: true);
        await node.AskAsync("keys", "restore", backup);
        await node.RestartAsync();
    }

    /// <summary>Waits until the first node's disk has the entry of a model, and so all earlier changes.</summary>
    private static async Task WaitUntilOnDiskAsync(Swarm swarm, string model)
    {
        using var key = NodeKey.Load(Path.Combine(swarm[0].State, "node.key"));
        var path = DonationStructure.GetCataloguePath(swarm.GetDonation(0));
        await swarm.UntilAsync(
            async () => File.Exists(path)
                && new DiskCatalogueCipher(key).Decrypt(await File.ReadAllBytesAsync(path)) is { } plain
                && Encoding.Latin1.GetString(plain).Contains(model, StringComparison.Ordinal),
            $"the disk's catalogue to list {model}");
    }
}
