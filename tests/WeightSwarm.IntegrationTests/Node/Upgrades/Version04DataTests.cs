using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Opens the state, backup and donated disk that version 0.4 wrote, a year later.</summary>
public sealed class Version04DataTests : IDisposable
{
    private static readonly string[] _donated = ["lab/followed", "org/later", "org/theirs"];
    private static readonly DateTimeOffset _openedAt = new(2027, 12, 31, 0, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(90);

    private readonly WorkFolder _work = new();
    private readonly ShiftedWallClock _calendar = new((_openedAt - TimeProvider.System.GetUtcNow()).Days);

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
    public async Task State_KeepsItsModelsAndSettings()
    {
        var state = ReleasedState.UnpackInto(_work.Path, ReleasedState.Version04);

        await using var node = await DaemonProcess.StartAsync(state, ClosedNetwork);

        await AssertCompleteAsync(node, [.. _donated, "org/own", "org/gone"]);
    }

    [NamespaceFact]
    public async Task Backup_WithTheCatalogueOnItsDisk_GivesTheNodeBack()
    {
        var state = ReleasedState.UnpackInto(_work.Path, ReleasedState.Version04);
        Directory.Move(Path.Combine(state, "donation"), _work.At("disk"));
        Directory.Delete(state, recursive: true);

        string[] restore = ["--state", state, "keys", "restore", _work.At("backup.key")];
        (await RunResult.RunAsync(ProgramUnderTest.Path, restore)).Succeeded();
        await using var node = await DaemonProcess.StartAsync(state, ClosedNetwork);
        await node.AskAsync("donate", "50MB", _work.At("disk"));

        await AssertCompleteAsync(node, _donated);
    }

    private async Task AssertCompleteAsync(DaemonProcess node, string[] held)
    {
        await Eventually.True(
            async () => !held.Except(await ListHeldAsync(node)).Any(), _timeout,
            () => $"not every model is held\n{node.LogTail}");
        foreach (var name in held) await node.AssertRestoresAsync(name, _work.At(Path.GetFileName(name)));
        Assert.Equal(
            ["lab/followed active", "org/gone withdrawn", "org/later active", "org/own active", "org/theirs active"],
            await node.ListAsync("state"));
        Assert.Contains("org/later 2", await node.ListAsync("target_copies"));
        (string Command, string Value)[] settings =
        [
            ("labels", "attic"), ("limits", "2000000000000"), ("declined", "CC-BY-NC-*"), ("ls", "\"pinned\": true"),
            ("follow", "\"budget_bytes\": 20000000"),
        ];
        foreach (var (command, value) in settings)
            Assert.Contains(value, $"{await node.AskAsync(command)}", StringComparison.Ordinal);
        // Only the founder's key can sign this.
        await node.AskAsync("network", "set", "--copies", "3");
    }

    private static async Task<IEnumerable<string>> ListHeldAsync(DaemonProcess node) =>
        (await node.AskAsync("ls")).GetProperty("models").EnumerateArray().Where(NodeActions.IsComplete)
            .Select(model => model.GetProperty("name").GetString()!);
}
