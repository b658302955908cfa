using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>
/// A model larger than any donation: a 1 GB model, five 350 MB donations and 64 MiB slices, all scaled to one eighth.
/// </summary>
public sealed class SliceTests
{
    private const string Model = "org/large";
    private const int Nodes = 5, Slices = 16, Quota = 44_000_000;

    [Fact]
    public async Task Model_LargerThanAnyDonation_GetsACopyThatSpansThem_AndIsRestored()
    {
        await using var swarm = await Swarm.StartAsync(Nodes + 1, copies: 3, slice: "8MiB");
        for (var node = 0; node < Nodes; node++) await swarm.DonateAsync(node, $"{Quota}");
        var folder = swarm.At("model");
        for (var shard = 0; shard < 4; shard++)
            ModelFolder.Write(folder, $"shard-{shard}.bin", 32 * ModelFolder.MiB, seed: shard);
        var added = await swarm.AddAsync(0, folder, Model);
        Assert.Equal(Slices, added.GetProperty("model").GetProperty("slices").GetInt32());

        // Five slices fit in each donation, and the node that added the model does not use its own. That is space for
        // one more copy. Two nodes may have raced for a slice.
        await swarm.UntilAsync(async () => (await CountCopiesAsync(swarm[Nodes])).Min() >= 2, "a second copy", Model);
        Assert.All(await CountCopiesAsync(swarm[Nodes]), copies => Assert.InRange(copies, 2, 3));
        await AssertReportsNoSpaceAsync(swarm);
        await AssertWithinQuotasAsync(swarm);

        await swarm[0].KillAsync();
        await swarm[Nodes].AskAsync("restore", Model, swarm.At("restored"));
        ModelFolder.AssertSame(folder, swarm.At("restored"));
        await AssertWithinQuotasAsync(swarm);
    }

    /// <summary>Returns the number of copies of each slice that are held, not just claimed.</summary>
    private static async Task<int[]> CountCopiesAsync(DaemonProcess node)
    {
        var why = await node.RunAsync("why", Model);
        if (why.ExitCode == 3) return [];
        return
        [
            .. why.Succeeded().Json.GetProperty("slices").EnumerateArray()
                .Select(s => s.GetProperty("copies").EnumerateArray().Count(c => !c.GetProperty("claim").GetBoolean())),
        ];
    }

    private static async Task AssertReportsNoSpaceAsync(Swarm swarm)
    {
        for (var node = 1; node < Nodes; node++)
        {
            var lines = (await swarm[node].AskAsync("plan")).GetProperty("lines").EnumerateArray().ToList();
            Assert.Contains(lines, line => GetText(line, "reason").Contains("space", StringComparison.Ordinal));
        }
        var why = (await swarm[1].AskAsync("why", Model)).GetProperty("slices").EnumerateArray();
        foreach (var slice in why.Where(s => s.GetProperty("durable").GetInt32() < 3 && !IsHeldBy(s, swarm[1].Id)))
            Assert.Contains("space", GetText(slice, "next"), StringComparison.Ordinal);
    }

    private static async Task AssertWithinQuotasAsync(Swarm swarm)
    {
        for (var node = 0; node < Nodes; node++)
        {
            if (!swarm[node].IsRunning) continue;
            var donation = (await swarm[node].AskAsync("donations")).GetProperty("donations")[0];
            var files = Directory.EnumerateFiles(swarm.GetDonation(node), "*", SearchOption.AllDirectories)
                .Select(path =>
                    (Path: path, Bytes: FileMetadata.Read(path)?.AllocatedBytes ?? 0))
                .ToList();
            Assert.InRange(donation.GetProperty("used_bytes").GetInt64(), 0, Quota);
            Assert.True(
                files.Sum(file => file.Bytes) <= Quota + Quota / 100,
                $"{donation}\n{string.Join('\n', files)}\n{swarm[node].LogTail}");
        }
    }

    private static bool IsHeldBy(JsonElement slice, string node) =>
        slice.GetProperty("copies").EnumerateArray().Any(copy => GetText(copy, "node_id") == node);

    private static string GetText(JsonElement element, string name) => element.GetProperty(name).GetString()!;
}
