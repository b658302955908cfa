using System.Text.Json;
using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>Two daemons that hold the same slices send each other timed hash challenges.</summary>
public sealed class TimedHashTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task HoldersOfSameSlices_ComputeMatchingHashes()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 2, copies: 2, slice: "32MiB");
        await swarm.DonateAsync(1, "300MB");
        var folder = ModelFolder.Create(swarm.At("model"), seed: 1, shards: 3, 32 * ModelFolder.MiB);
        await swarm.AddAsync(0, folder, Model);
        await swarm.WaitForCopiesAsync(swarm[0], Model, 2);
        // A busy node may miss a challenge, and the next one for that replica comes a minute later.
        await swarm.UntilAsync(
            async () => await CountResponsesAsync(swarm[0]) > 0 && await CountResponsesAsync(swarm[1]) > 0,
            "matching hashes", Model, TimeSpan.FromMinutes(4));
        foreach (var node in swarm.Nodes)
        {
            Assert.Equal(0, (await GetAuditsAsync(node)).GetProperty("copies_failed").GetInt32());
            Assert.DoesNotContain("differs from this node's", node.Log, StringComparison.Ordinal);
        }
    }

    /// <summary>Counts slow responses too, because the test machine may be busy.</summary>
    private static async Task<int> CountResponsesAsync(DaemonProcess node)
    {
        var audits = await GetAuditsAsync(node);
        return audits.GetProperty("copies_in_time").GetInt32() + audits.GetProperty("copies_slow").GetInt32();
    }

    private static async Task<JsonElement> GetAuditsAsync(DaemonProcess node) =>
        (await node.AskAsync("status")).GetProperty("audits");
}
