using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Storage;

/// <summary>On a node with two donations, a model continues in the second once the first is full.</summary>
public sealed class TwoDonationsTests
{
    private const string Model = "org/model";
    private const int Slices = 6, MiB = ModelFolder.MiB;

    [Fact]
    public async Task Model_InFullDonation_ContinuesInAnother_AndIsServedFromBoth()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "2MiB");
        ModelFolder.Write(swarm.At("model"), "a.bin", Slices * 2 * MiB, seed: 1);
        var added = await swarm.AddAsync(0, swarm.At("model"), Model);
        Assert.Equal(Slices, added.GetProperty("model").GetProperty("slices").GetInt32());
        // Space for two of the six slices, plus folder overhead.
        await swarm.FetchFragmentAsync(1, $"{5 * MiB}", Model, slices: 2, swarm.At("small"));

        await swarm.DonateAsync(1, "100MB");
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        var held = (await swarm[1].AskAsync("donations")).GetProperty("donations").EnumerateArray()
            .Select(donation => donation.GetProperty("slices_held").GetInt32());
        Assert.Equal([2, Slices - 2], held);

        await swarm[0].KillAsync();
        await swarm[1].AskAsync("verify");
        await swarm[1].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(swarm.At("model"), swarm.At("restored"));
    }
}
