using WeightSwarm.IntegrationTests.Support;

namespace WeightSwarm.IntegrationTests.Node.Replication;

/// <summary>
/// A daemon fetches a last copy slowly, and the node that would take over challenges it for proof of progress.
/// </summary>
[Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
public sealed class FetchProgressProofTests
{
    private const string Model = "org/model";

    [Fact]
    public async Task SlowClaimant_ProvesProgress_AndKeepsItsClaim()
    {
        await using var swarm = await Swarm.StartAsync(nodes: 3, copies: 2, slice: "32MiB");
        ModelFolder.Write(swarm.At("model"), "a.bin", 32 * ModelFolder.MiB, seed: 6);
        foreach (var node in (int[])[1, 2])
        {
            await swarm[node].AskAsync("limits", "set", "--down", "1MB");
            await swarm.DonateAsync(node, "200MB");
        }
        await swarm.AddAsync(0, swarm.At("model"), Model);
        await swarm.UntilAsync(
            async () => await SumAuditCounterAsync(swarm, "claims_shown") >= 3, "three proofs of progress", Model);
        // The challenger keeps waiting and has made no claim of its own.
        Assert.Equal(1, await SumStatusFieldAsync(swarm, "slices_fetching"));
        Assert.InRange(await CountUnansweredAsync(swarm), 0, 1);
        Assert.All(
            swarm.Nodes, node => Assert.DoesNotContain("sent an invalid proof", node.Log, StringComparison.Ordinal));
    }

    private static async Task<int> SumAuditCounterAsync(Swarm swarm, string name)
    {
        var sum = 0;
        foreach (var node in swarm.Nodes)
            sum += (await node.AskAsync("status")).GetProperty("audits").GetProperty(name).GetInt32();
        return sum;
    }

    /// <summary>Reads both counters from one status reply, because they keep rising.</summary>
    private static async Task<int> CountUnansweredAsync(Swarm swarm)
    {
        var sum = 0;
        foreach (var node in swarm.Nodes)
        {
            var audits = (await node.AskAsync("status")).GetProperty("audits");
            sum += audits.GetProperty("claims_asked").GetInt32() - audits.GetProperty("claims_shown").GetInt32();
        }
        return sum;
    }

    private static async Task<int> SumStatusFieldAsync(Swarm swarm, string name)
    {
        var sum = 0;
        foreach (var node in swarm.Nodes) sum += (await node.AskAsync("status")).GetProperty(name).GetInt32();
        return sum;
    }
}
