using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>Taking back a donation that contains models dropped from the catalogue.</summary>
public sealed class DroppedModelTests
{
    private const string Dropped = "org/dropped", Kept = "org/kept";
    private const int MiB = ModelFolder.MiB;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task DonateZero_WithUncataloguedModel_KeepsFilesAndWarns(bool restarted)
    {
        await using var swarm = await Swarm.StartAsync(nodes: 1, copies: 2, slice: "8MiB");
        var donation = swarm.At("donation");
        var node = await InProcessDaemon.StartAsync(swarm.At("other"));
        try
        {
            await node.AskAsync("network", "join", await swarm.InviteAsync());
            await node.AskAsync("donate", "100MB", donation);
            await swarm.WaitForPeersAsync(swarm[0], 1);
            ModelFolder.Write(swarm.At("model"), "a.bin", 2 * MiB, seed: 1);
            await swarm.AddAsync(0, swarm.At("model"), Dropped);
            await swarm.WaitForCopiesAsync(swarm[0], Dropped, 2);
            await FounderRecordPublisher.SetActiveAsync(swarm[0], node, Dropped, active: false);
            await swarm.UntilAsync(
                async () => (await swarm[0].RunAsync("health", Dropped)).ExitCode == 3, "the model to be dropped");
            if (restarted)
            {
                await node.DisposeAsync();
                node = await InProcessDaemon.StartAsync(swarm.At("other"));
            }

            await node.AskAsync("donate", "0", donation);
            await swarm.UntilAsync(() => IsDonationRemovedAsync(node), $"the donation to end; {node.Log}");
            var warnings = (await node.AskAsync("status")).GetProperty("warnings").EnumerateArray();
            Assert.Contains(warnings, w => w.GetString()!.Contains("no longer in the catalogue")
                && w.GetString()!.Contains(Path.Combine(donation, "models")));
            Assert.Equal(ModelFolder.ComputeSha256(swarm.At("model", "a.bin")),
                ModelFolder.ComputeSha256(FindModelFile(donation)));

            // If the model is catalogued again, the existing files are reused.
            await FounderRecordPublisher.SetActiveAsync(swarm[0], node, Dropped, active: true);
            await node.AskAsync("donate", "100MB", donation);
            await swarm.WaitForCopiesAsync(swarm[0], Dropped, 2);
            await swarm.UntilAsync(
                async () => (await node.AskAsync("status")).GetProperty("warnings").GetArrayLength() == 0,
                "the warning to clear");
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    /// <summary>Catalogued models are handed over first; uncatalogued ones are released only after that.</summary>
    [Fact]
    public async Task DonateZero_WithCataloguedModelToo_HandsItOverFirst()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "8MiB");
        await using var node = await InProcessDaemon.StartAsync(swarm.At("other"));
        var donation = swarm.At("donation");
        await node.AskAsync("network", "join", await swarm.InviteAsync());
        await node.AskAsync("donate", "100MB", donation);
        await swarm.WaitForPeersAsync(swarm[0], 2);
        foreach (var (model, seed) in new[] { (Dropped, 1), (Kept, 2) })
        {
            ModelFolder.Write(swarm.At($"model{seed}"), "a.bin", 2 * MiB, seed);
            await swarm.AddAsync(0, swarm.At($"model{seed}"), model);
        }
        await swarm.WaitForCopiesAsync(swarm[0], Dropped, 2);
        await swarm.WaitForCopiesAsync(swarm[0], Kept, 2);
        await FounderRecordPublisher.SetActiveAsync(swarm[0], node, Dropped, active: false);
        await swarm.UntilAsync(
            async () => (await node.RunAsync("health", Dropped)).ExitCode == 3, "the model to be dropped");

        await node.AskAsync("donate", "0", donation);
        await swarm.DonateAsync(1, "100MB");
        await swarm.UntilAsync(
            async () => await Swarm.CountSlicesAsync(swarm[1]) == 1, "the other model to be handed over", Kept);
        await swarm.UntilAsync(() => IsDonationRemovedAsync(node), "the donation to end", Kept);
        await swarm.WaitForCopiesAsync(swarm[0], Kept, 2);
        Assert.Equal(
            ModelFolder.ComputeSha256(swarm.At("model1", "a.bin")), ModelFolder.ComputeSha256(FindModelFile(donation)));
    }

    private static async Task<bool> IsDonationRemovedAsync(InProcessDaemon node) =>
        (await node.AskAsync("donations")).GetProperty("donations").GetArrayLength() == 0;

    private static string FindModelFile(string donation) =>
        Directory.EnumerateFiles(donation, "a.bin", SearchOption.AllDirectories).Single();
}
