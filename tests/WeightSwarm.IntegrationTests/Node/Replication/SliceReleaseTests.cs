using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>
/// Slices are released by a drain, a smaller quota or trimming of surplus copies. The number of verified copies is
/// polled throughout and must never drop too low.
/// </summary>
public sealed class SliceReleaseTests
{
    private const string Model = "org/model";
    private const int Slices = 12, MiB = ModelFolder.MiB;
    private static readonly TimeSpan _drainTimeout = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task Drain_EmptiesDonation_AndKeepsCopiesComplete()
    {
        await using var swarm = await Swarm.StartAsync(4, copies: 2, slice: "2MiB");
        for (var node = 1; node < 4; node++) await swarm.DonateAsync(node, "64MiB");
        await AddAndReplicateAsync(swarm, copies: 2);
        var holder = await FindFullestNodeAsync(swarm, 1, 2, 3);
        await using var monitor = MonitorCopies(swarm[0], minCopies: 2);

        var started = await swarm[holder].AskAsync("drain");
        Assert.True(started.GetProperty("draining").GetBoolean());
        await swarm.UntilAsync(
            async () => (await swarm[holder].AskAsync("drain", "show")).GetProperty("slices_left").GetInt32() == 0,
            "the drained node to hold nothing", Model, _drainTimeout);
        var shown = await swarm[holder].AskAsync("drain", "show");
        Assert.All(shown.GetProperty("trash").EnumerateArray(), item =>
        {
            Assert.Equal("drain", item.GetProperty("reason").GetString());
            Assert.Equal(0, item.GetProperty("unproven").GetInt32());
            Assert.InRange(item.GetProperty("fewest_copies_elsewhere").GetInt32(), 2, 3);
        });
        await swarm.UntilAsync(
            () => Task.FromResult(ListModelFiles(swarm.GetDonation(holder)).Count == 0), "its donation to be empty",
            Model, _drainTimeout);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await monitor.StopAsync();

        // The new copies are intact: the model can be restored without the node that added it.
        await swarm[0].KillAsync();
        var reader = holder == 1 ? 2 : 1;
        await swarm[reader].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }

    [Fact]
    public async Task Donate_LessThanIsUsed_HandsOverTheExcess()
    {
        await using var swarm = await Swarm.StartAsync(4, copies: 2, slice: "2MiB");
        await swarm.DonateAsync(1, "64MiB");
        await AddAndReplicateAsync(swarm, copies: 2);
        // Too small for a whole copy, which would make the kept slices surplus.
        for (var node = 2; node < 4; node++) await swarm.DonateAsync(node, "20MiB");
        await using var monitor = MonitorCopies(swarm[0], minCopies: 2);

        const int quota = 11 * MiB;
        await swarm.DonateAsync(1, $"{quota}");
        await swarm.UntilAsync(
            async () => (await GetDonationAsync(swarm[1])).GetProperty("used_bytes").GetInt64() <= quota,
            "the donation to fit its quota", Model, _drainTimeout);
        var left = (await GetDonationAsync(swarm[1])).GetProperty("slices_held").GetInt32();
        Assert.InRange(left, 3, 5);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await monitor.StopAsync();

        // The kept slices are intact, even in files they share with released slices.
        await swarm[0].KillAsync();
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }

    [Fact]
    [Trait("takes", "long")]
    public async Task DonateZero_EmptiesAndRemovesDonation()
    {
        await using var swarm = await Swarm.StartAsync(3, copies: 2, slice: "2MiB");
        for (var node = 1; node < 3; node++) await swarm.DonateAsync(node, "64MiB");
        await AddAndReplicateAsync(swarm, copies: 2);
        await using var monitor = MonitorCopies(swarm[0], minCopies: 2);
        await swarm[1].AskAsync("donate", "0", swarm.GetDonation(1));
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("donations")).GetProperty("donations").GetArrayLength() == 0,
            "the donation to end", Model, _drainTimeout);
        Assert.Empty(Directory.EnumerateFileSystemEntries(swarm.GetDonation(1)));
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        await monitor.StopAsync();
    }

    [Fact]
    public async Task Deadline_WithoutSpaceElsewhere_ReleasesAndReportsUnauditedSlices()
    {
        await using var swarm = await Swarm.StartAsync(2, copies: 2, slice: "2MiB");
        await swarm.DonateAsync(1, "64MiB");
        await AddAndReplicateAsync(swarm, copies: 2);
        // With another copy online, the trash would be erased at once.
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("drain", "--deadline", "8s");
        var waiting = (await swarm[1].AskAsync("drain", "show"));
        Assert.Equal(Slices, waiting.GetProperty("slices_left").GetInt32());
        await swarm.UntilAsync(
            async () => (await swarm[1].AskAsync("drain", "show")).GetProperty("slices_left").GetInt32() == 0,
            "the deadline to pass", Model);
        var trash = (await swarm[1].AskAsync("drain", "show")).GetProperty("trash")[0];
        Assert.Equal(Slices, trash.GetProperty("unproven").GetInt32());

        // Released slices stay released after a crash and are not advertised again.
        await swarm[1].KillAsync();
        await swarm[1].RestartAsync();
        var after = await swarm[1].AskAsync("drain", "show");
        Assert.True(after.GetProperty("draining").GetBoolean());
        Assert.Equal(0, after.GetProperty("slices_left").GetInt32());
        Assert.Equal(Slices, after.GetProperty("trash")[0].GetProperty("slices").GetInt32());

        // Cancelling the drain restores the slices from the trash without downloading them.
        await swarm[1].AskAsync("drain", "cancel");
        await swarm.WaitUntilHeldAsync(swarm[1], Model);
        await swarm[1].WaitForLogAsync(": restored slice ");
    }

    [Fact]
    public async Task LastCopyInTheTrash_IsOfferedAgain_AndCopied()
    {
        await using var swarm = await Swarm.StartAsync(3, copies: 2, slice: "2MiB");
        await swarm.DonateAsync(1, "30MiB");
        await AddAndReplicateAsync(swarm, copies: 2);
        await swarm[0].AskAsync("network", "set", "--copies", "1");
        await swarm[1].AskAsync("unshare", Model);
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 0, "the handover", Model);

        await swarm[0].AskAsync("unshare", Model);
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == Slices, "the trash to be restored", Model);

        await swarm.DonateAsync(2, "64MiB");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[2]) == Slices, "a new copy", Model);
        await swarm[2].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }

    [Fact]
    public async Task Trim_TwoSurplusHolders_OnlyOneReleases()
    {
        // With a target of 3 and a margin of 2, only one of six copies may be released, but two nodes could do it.
        await using var swarm = await Swarm.StartAsync(6, copies: 3, slice: "2MiB");
        for (var node = 1; node < 3; node++) await swarm.DonateAsync(node, "64MiB");
        await AddAndReplicateAsync(swarm, copies: 3);
        for (var node = 3; node < 6; node++) await swarm.AddAsync(node, swarm.At("model"), Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 6);
        await using var monitor = MonitorCopies(swarm[0], minCopies: 5);
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) + await Swarm.CountSlicesAsync(swarm[2]) == Slices,
            "one donated copy of every slice to be released", Model, _drainTimeout);
        await monitor.StopAsync();
        await swarm.WaitForCopiesAsync(swarm[0], Model, 5);
    }

    private static async Task AddAndReplicateAsync(Swarm swarm, int copies)
    {
        // With two pieces per slice, both files have several slices, and one slice spans both files.
        ModelFolder.Write(swarm.At("model"), "a.bin", 9 * MiB, seed: 1);
        ModelFolder.Write(swarm.At("model"), "b.bin", 15 * MiB - 12_345, seed: 2);
        var added = await swarm.AddAsync(0, swarm.At("model"), Model);
        Assert.Equal(Slices, added.GetProperty("model").GetProperty("slices").GetInt32());
        await swarm.WaitForCopiesAsync(swarm[0], Model, copies);
    }

    private static async Task<int> FindFullestNodeAsync(Swarm swarm, params int[] nodes)
    {
        var held = new List<(int Slices, int Node)>();
        foreach (var node in nodes) held.Add((await Swarm.CountSlicesAsync(swarm[node]), node));
        Assert.True(held.Max().Slices > 0);
        return held.Max().Node;
    }

    private static async Task<JsonElement> GetDonationAsync(DaemonProcess node) =>
        (await node.AskAsync("donations")).GetProperty("donations")[0];

    private static List<string> ListModelFiles(string donation) =>
        Directory.Exists(Path.Combine(donation, "models"))
            ? [.. Directory.EnumerateFiles(Path.Combine(donation, "models"), "*", SearchOption.AllDirectories)]
            : [];

    private static CopyCountMonitor MonitorCopies(DaemonProcess node, int minCopies) => new(node, Model, minCopies);
}
