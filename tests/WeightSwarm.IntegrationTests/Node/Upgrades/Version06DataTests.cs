using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Opens the state, disk and backup that version 0.6 wrote, with its commit records and history.</summary>
public sealed class Version06DataTests : IDisposable
{
    private readonly Version06State _old = new();

    private static DaemonStart ClosedNetwork => new()
    {
        Wrapper = ["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "-"],
    };

    public void Dispose() => _old.Dispose();

    [NamespaceFact]
    public async Task State_KeepsEveryCommit_EachWithItsOwnLabels()
    {
        await using var node = await DaemonProcess.StartAsync(_old.State, ClosedNetwork);

        await AssertCompleteAsync(node);
        await node.AssertRestoresAsync("org/own", _old.At("own"));
        var commits = _old.ListCommits(Version06State.Chosen);
        Assert.Equal(["contains-pickle"], await ListLabelsAsync(node, commits[0]));
        Assert.Equal(["contains-code"], await ListLabelsAsync(node, commits[1]));
        Assert.Equal(["safe-formats-only"], await ListLabelsAsync(node, $"{Version06State.Chosen}@v1"));
        Assert.Equal(["safe-formats-only"], await ListLabelsAsync(node, Version06State.Chosen));
    }

    [NamespaceFact]
    public async Task Backup_WithItsDisk_GivesBackEveryCommit()
    {
        Directory.Move(Path.Combine(_old.State, "donation"), _old.At("disk"));
        Directory.Delete(_old.State, recursive: true);

        string[] restore = ["--state", _old.State, "keys", "restore", _old.At("backup.key")];
        (await RunResult.RunAsync(ProgramUnderTest.Path, restore)).Succeeded();
        await using var node = await DaemonProcess.StartAsync(_old.State, ClosedNetwork);
        await node.AskAsync("donate", "50MB", _old.At("disk"));

        await AssertCompleteAsync(node);
    }

    [Fact]
    public Task Disk_RestoresEveryCommit_WithoutANode() =>
        _old.AssertRestoresAsync(_old.Commits, "--from", Path.Combine(_old.State, "donation"));

    private async Task AssertCompleteAsync(DaemonProcess node)
    {
        await Version06State.WaitUntilHeldAsync(node);
        Assert.Equal(6, _old.Commits.Count);
        await _old.AssertRestoresAsync(_old.Commits);
    }

    private static async Task<List<string>> ListLabelsAsync(DaemonProcess node, string name) =>
    [
        .. (await node.AskAsync("show", name)).GetProperty("facts").GetProperty("hazards").EnumerateArray()
            .Select(label => label.GetString()!),
    ];
}
