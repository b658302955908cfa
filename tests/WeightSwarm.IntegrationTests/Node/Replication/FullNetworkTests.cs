using System.Text.RegularExpressions;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>Networks with too little space, or too few nodes, to meet their replica target.</summary>
public sealed partial class FullNetworkTests
{
    private const string Old = "org/old", New = "org/new";

    [Fact]
    public async Task SmallDonations_TogetherCopyTheModelThatFits_AndNothingOfTheOther()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 3);
        for (var node = 1; node < 3; node++) await swarm.DonateAsync(node, "7MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("old"), seed: 1, shards: 16, ModelFolder.MiB), Old);
        await swarm.WaitForProblemAsync(swarm[0], "model-at-risk", "danger");

        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("new"), seed: 2, shards: 8, ModelFolder.MiB), New);

        await swarm.WaitForCopyCountAsync(swarm[0], New, 2);
        for (var node = 1; node < 3; node++) Assert.Contains($"{Old} 0", await swarm[node].ListAsync("slices_held"));
    }

    [Fact]
    public async Task FullNodes_WithMakeRoomEnabled_FreeSpaceForANewModel()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 4, copies: 4, slice: "8MiB");
        Assert.True((await swarm[0].AskAsync("network")).GetProperty("network").GetProperty("make_room").GetBoolean());
        Assert.True((await swarm[0].AskAsync("network")).GetProperty("network").GetProperty("rescue").GetBoolean());
        var rules = await swarm[0].AskAsync("network", "set", "--make-room", "off", "--rescue", "off");
        Assert.False(rules.GetProperty("network").TryGetProperty("rescue", out _));
        for (var node = 1; node < 4; node++) await swarm.DonateAsync(node, "7MiB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("old"), seed: 1, shards: 1, 4 * ModelFolder.MiB), Old);
        await swarm.WaitForCopiesAsync(swarm[0], Old, 4);
        var folder = ModelFolder.Create(swarm.At("new"), seed: 2, shards: 1, 4 * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, New);
        await swarm.UntilAsync(
            async () => (await swarm[0].RunAsync("health")).Json.TryGetProperty("space_needed_bytes", out var bytes)
                && bytes.GetInt64() >= 3 * 4 * ModelFolder.MiB,
            "health to ask for the space of three copies", New);

        await swarm[0].AskAsync("network", "set", "--make-room", "on");

        await swarm.WaitForCopiesAsync(swarm[0], New, 2);
        await swarm.WaitForCopiesAsync(swarm[0], Old, 3);
        await swarm[0].KillAsync();
        await swarm[1].AskAsync("restore", New, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
    }

    [Fact]
    public async Task Drain_WithFewerNodesThanCopies_SuggestsARemedyThatWorks()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 3, slice: "8MiB");
        await swarm.DonateAsync(1, "100MB");
        var added = await swarm.AddAsync(
            0, ModelFolder.Create(swarm.At("old"), seed: 1, shards: 1, ModelFolder.MiB), Old);
        Assert.True(added.GetProperty("space_needed_bytes").GetInt64() >= ModelFolder.MiB, added.ToString());
        await swarm.WaitForCopiesAsync(swarm[1], Old, 2);

        var advice = (await swarm[1].AskAsync("drain")).GetProperty("advice").ToString();

        Assert.Contains($"cannot finish handing over {Old}", advice, StringComparison.Ordinal);
        await swarm[1].AskAsync([.. SetDeadline().Match(advice).Value.Split(' '), "1s"]);
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 0, "the drain to finish", Old);
        Assert.Equal(3, (await Swarm.GetHealthAsync(swarm[0], Old)).GetProperty("target_copies").GetInt32());
    }

    [Fact]
    public async Task Shrink_WithoutAnotherHome_SaysSoAtOnce_AndItsCommandWorks()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "8MiB");
        await swarm.DonateAsync(1, "100MB");
        await swarm.AddAsync(0, ModelFolder.Create(swarm.At("old"), seed: 1, shards: 1, 4 * ModelFolder.MiB), Old);
        await swarm.WaitForCopiesAsync(swarm[1], Old, 2);
        var path = (await swarm[1].AskAsync("donations")).GetProperty("donations")[0].GetProperty("path").GetString()!;

        var advice = (await swarm[1].AskAsync("donate", "2MB", path)).GetProperty("advice").EnumerateArray().Last();

        Assert.Contains(
            $"`weightswarm donate 2000000B {path} --deadline 1s`", advice.GetString()!, StringComparison.Ordinal);
        await swarm[1].AskAsync("donate", "2000000B", path, "--deadline", "1s");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 0, "the shrink to finish", Old);
    }

    [GeneratedRegex("drain --deadline(?= 1s)")]
    private static partial Regex SetDeadline();
}
