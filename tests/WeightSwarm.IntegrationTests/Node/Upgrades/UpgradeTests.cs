using WeightSwarm.IntegrationTests.Node.Clocks;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Opens state written by released versions, before and after its leases expire.</summary>
public sealed class UpgradeTests
{
    private static readonly DateTimeOffset _writtenAt = new(2026, 12, 25, 14, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(ReleasedState.Schema16, 1)]
    [InlineData(ReleasedState.Schema16, 1000)]
    [InlineData(ReleasedState.Schema16Lapsed, 1000)]
    public async Task Catalogue_IsComplete_AndEveryModelRestores(string fixture, int ageInDays)
    {
        using var work = new WorkFolder();
        using var calendar = CreateCalendar(ageInDays);
        var state = ReleasedState.UnpackInto(work.Path, fixture);
        await using var node = await DaemonProcess.StartAsync(state, calendar.Start);

        Assert.Equal(
            ["org/commit active", "org/gone withdrawn", "org/own active", "org/theirs active"],
            await node.ListAsync("state"));
        Assert.Contains("org/theirs 2026-12-25T13:33:31.811Z", await node.ListAsync("added_at"));
        await WaitUntilAllHeldAsync(node);
        foreach (var name in new[] { "commit", "gone", "own", "theirs" })
            await node.AssertRestoresAsync($"org/{name}", work.At(name));

        string[] fromDisk = ["restore", "org/theirs", work.At("back"), "--from", Path.Combine(state, "donation")];
        await Eventually.True(
            async () => (await node.RunAsync(fromDisk)).ExitCode == 0, TimeSpan.FromSeconds(60),
            () => $"the donation has no recovery metadata\n{node.LogTail}");
        ModelFolder.AssertSame(work.At("theirs"), work.At("back"));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(1000)]
    public async Task StateOfVersion02_IsComplete_AndKeepsItsRules(int ageInDays)
    {
        using var work = new WorkFolder();
        using var calendar = CreateCalendar(ageInDays);
        var state = ReleasedState.UnpackInto(work.Path, ReleasedState.Version02);
        // The current daemon must not get the chance to rewrite the recovery metadata first.
        string[] fromDisk = ["restore", "org/theirs", work.At("back"), "--from", Path.Combine(state, "donation")];
        (await RunResult.RunAsync(ProgramUnderTest.Path, ["--state", work.At("none"), .. fromDisk])).Succeeded();
        ModelFolder.AssertSame(work.At("theirs"), work.At("back"));
        await using var node = await DaemonProcess.StartAsync(state, calendar.Start);

        Assert.Equal(["org/gone withdrawn", "org/own active", "org/theirs active"], await node.ListAsync("state"));
        Assert.Contains("org/theirs 2026-12-29T01:25:36.114Z", await node.ListAsync("added_at"));
        await WaitUntilAllHeldAsync(node, models: 3);
        foreach (var name in new[] { "gone", "own", "theirs" })
            await node.AssertRestoresAsync($"org/{name}", work.At(name));
        Assert.Contains(
            (await node.AskAsync("ls")).GetProperty("models").EnumerateArray(),
            model => model.TryGetProperty("pinned", out var pinned) && pinned.GetBoolean());

        async Task AssertKeepsTheFloorAsync(params string[] command)
        {
            var network = (await node.AskAsync(command)).GetProperty("network");
            Assert.True(network.GetProperty("founder").GetBoolean() && network.GetProperty("make_room").GetBoolean());
            Assert.False(network.TryGetProperty("rescue", out _));
        }

        await AssertKeepsTheFloorAsync("network", "set", "--copies", "3");
        await AssertKeepsTheFloorAsync("network", "create", "next", "--from-current", "--yes");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entries_LostBeyondRecovery_AreRebuilt_AndCanBeOfferedAgain(bool charterIsLost)
    {
        using var work = new WorkFolder();
        using var calendar = CreateCalendar(ageInDays: 1000);
        var state = ReleasedState.UnpackInto(work.Path, ReleasedState.Schema16Lapsed);
        ReleasedState.OverwriteDeletedRows(state, charterIsLost);
        await using var node = await DaemonProcess.StartAsync(state, calendar.Start);

        await WaitUntilAllHeldAsync(node);
        await node.AssertRestoresAsync("org/own", work.At("own"));
        await node.AssertRestoresAsync("recovered/a488396eef5a", work.At("commit"));
        if (charterIsLost)
        {
            await node.AskAsync("network", "leave", "--yes");
            await node.AskAsync("network", "create", "next");
        }
        await node.AskAsync("network", "offer", "org/theirs");
        await Eventually.True(
            async () => (await node.ListAsync("state")).Contains("org/theirs active"), TimeSpan.FromSeconds(60),
            () => $"org/theirs is not catalogued\n{node.LogTail}");
        Assert.DoesNotContain("org/gone active", await node.ListAsync("state"));
        await node.AssertRestoresAsync("org/theirs", work.At("theirs"));
    }

    private static ShiftedWallClock CreateCalendar(int ageInDays) =>
        new((_writtenAt - TimeProvider.System.GetUtcNow()).Days + ageInDays);

    private static Task WaitUntilAllHeldAsync(DaemonProcess node, int models = 4) => Eventually.True(
        async () => await node.RunAsync("ls") is { ExitCode: 0 } listed
            && listed.Json.GetProperty("models").EnumerateArray().Count(NodeActions.IsComplete) == models,
        TimeSpan.FromSeconds(60), () => $"not all {models} models are held\n{node.LogTail}");
}
