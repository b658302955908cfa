using WeightSwarm.IntegrationTests.Daemon.Support;

namespace WeightSwarm.IntegrationTests.Daemon;

/// <summary>On a node with two donations, all slices of a model go into the donation that already holds it.</summary>
public sealed class TwoDonationsTests
{
    private const string Model = "org/model";
    private const int Slices = 6, MiB = ModelFolder.MiB;

    [Fact]
    public async Task Model_InFullDonation_IsNotClaimed_AndWhyGivesTheReason()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        // Space for two of the six slices, plus folder overhead.
        var small = swarm.At("small");
        await swarm[1].AskAsync("donate", $"{5 * MiB}", small);
        ModelFolder.Write(swarm.At("model"), "a.bin", Slices * 2 * MiB, seed: 1);
        var added = await swarm.AddAsync(0, swarm.At("model"), Model);
        Assert.Equal(Slices, added.GetProperty("model").GetProperty("slices").GetInt32());
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 2, "a full donation", Model);

        await swarm.DonateAsync(1, "100MB");
        await swarm.UntilAsync(
            async () => await CountSlicesWithReasonAsync(
                swarm, "no space in the donation that holds this model") == Slices - 2,
            "the remaining slices to be blocked", Model);
        // The node must not claim them: a claim it cannot fulfil would stop other nodes from fetching.
        Assert.Equal(0, (await Swarm.GetHealthAsync(swarm[0], Model)).GetProperty("copies").GetProperty("fetching")
            .GetInt32());

        await swarm[1].AskAsync("donate", "50MB", small);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
    }

    private static async Task<int> CountSlicesWithReasonAsync(Swarm swarm, string text) =>
        (await swarm[1].AskAsync("why", Model)).GetProperty("slices").EnumerateArray()
            .Count(slice => slice.GetProperty("next").GetString()!.Contains(text, StringComparison.Ordinal));
}
