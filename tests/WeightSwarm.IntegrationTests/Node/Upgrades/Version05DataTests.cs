using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Opens the state, disks, backup and founder's key that version 0.5 wrote, a year later.</summary>
public sealed class Version05DataTests : IDisposable
{
    private static readonly string[] _donated = ["lab/plain", "lab/pooled"];
    private static readonly DateTimeOffset _openedAt = new(2028, 1, 2, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    private readonly WorkFolder _work = new();
    private readonly ShiftedWallClock _calendar = new((_openedAt - TimeProvider.System.GetUtcNow()).Days);
    private readonly string _state;

    public Version05DataTests() => _state = ReleasedState.UnpackInto(_work.Path, ReleasedState.Version05);

    /// <summary>The fixture names a mock hub's loopback port, which may now belong to another program.</summary>
    private DaemonStart ClosedNetwork => new()
    {
        Wrapper = ["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "-", .. _calendar.Start.Wrapper],
    };

    public void Dispose()
    {
        _calendar.Dispose();
        _work.Dispose();
    }

    [NamespaceFact]
    public async Task State_KeepsEveryCommit_AndPassesThemToTheHeirOfItsKey()
    {
        await using var node = await DaemonProcess.StartAsync(_state, ClosedNetwork);

        await AssertCompleteAsync(node, Path.Combine(_state, "donation"));
        await node.AssertRestoresAsync("org/own", _work.At("own"));

        var sameNetwork = new DaemonStart
        {
            Wrapper = ["nsenter", $"--net=/proc/{node.Pid}/ns/net", .. _calendar.Start.Wrapper],
        };
        await using var heir = await DaemonProcess.StartAsync(_work.At("heir"), sameNetwork);
        await node.InviteAsync(heir);
        await heir.AskAsync("donate", "50MB");
        await WaitUntilHeldAsync(heir);
        await heir.AskAsync("keys", "restore", _work.At("founder.key"));
        await Eventually.True(
            async () => (await heir.RunAsync("network", "set", "--copies", "4")).ExitCode == 0, _timeout,
            () => $"the heir cannot change the rules\n{heir.LogTail}");
        await AssertRestoresEveryCommitAsync(heir.State);
    }

    [NamespaceFact]
    public async Task Backup_WithItsDisks_GivesBackTheCommitsFromAfterIt()
    {
        Directory.Move(Path.Combine(_state, "donation"), _work.At("disk"));
        Directory.Delete(_state, recursive: true);

        string[] restore = ["--state", _state, "keys", "restore", _work.At("backup.key")];
        (await RunResult.RunAsync(ProgramUnderTest.Path, restore)).Succeeded();
        await using var node = await DaemonProcess.StartAsync(_state, ClosedNetwork);
        await node.AskAsync("donate", "10MB", _work.At("pool"));
        await node.AskAsync("donate", "50MB", _work.At("disk"));

        await AssertCompleteAsync(node, _work.At("disk"));
    }

    [Fact]
    public async Task Disks_RestoreEveryCommit_WithoutANode()
    {
        Assert.NotEmpty(Directory.GetFiles(_work.At("pool"), "slice-*", SearchOption.AllDirectories));

        await AssertDisksRestoreAsync(Path.Combine(_state, "donation"));
    }

    private async Task AssertCompleteAsync(DaemonProcess node, string disk)
    {
        await WaitUntilHeldAsync(node);
        await AssertRestoresEveryCommitAsync(node.State);
        Assert.Equal(["lab/plain active", "lab/pooled active", "org/own active"], await node.ListAsync("state"));
        Assert.Contains("attic", $"{await node.AskAsync("labels")}", StringComparison.Ordinal);
        // Only the founder's key can sign this.
        await node.AskAsync("network", "set", "--copies", "3");
        await AssertDisksRestoreAsync(disk);
    }

    private Task AssertDisksRestoreAsync(string disk) =>
        AssertRestoresEveryCommitAsync(_work.At("no-state"), "--from", disk, _work.At("pool"));

    /// <summary>Restores each commit with its proof, and a model's last one by the name alone.</summary>
    private async Task AssertRestoresEveryCommitAsync(string state, params string[] options)
    {
        foreach (var model in _donated)
        {
            var originals = Directory.GetDirectories(_work.At(model)).Order(StringComparer.Ordinal).ToList();
            Assert.Equal(3, originals.Count);
            foreach (var original in originals)
            {
                using var target = new WorkFolder();
                var commit = Path.GetFileName(original).Split('-')[1];
                var name = original == originals[^1] ? model : $"{model}@{commit}";
                string[] restore = ["--state", state, "--json", "restore", name, target.At("model"), .. options];
                var restored = (await RunResult.RunAsync(ProgramUnderTest.Path, restore)).Succeeded().Json;
                ModelFolder.AssertSame(original, target.At("model"));
                Assert.Equal(commit, restored.GetProperty("proof").GetProperty("commit").GetString());
            }
        }
    }

    private static Task WaitUntilHeldAsync(DaemonProcess node) => Eventually.True(
        async () => !_donated.Except(await ListHeldAsync(node)).Any(), _timeout,
        () => $"not every model is held\n{node.LogTail}");

    private static async Task<IEnumerable<string>> ListHeldAsync(DaemonProcess node) =>
        (await node.AskAsync("ls")).GetProperty("models").EnumerateArray().Where(NodeActions.IsComplete)
            .Select(model => model.GetProperty("name").GetString()!);
}
