using WeightSwarm.IntegrationTests.Import.Hubs;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Tests.Repository;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.Upgrades;

/// <summary>Runs the released daemon, 0.8.0, in one network with current ones.</summary>
[Trait("takes", "long")]
public sealed class MixedVersionTests
{
    private const string Model = LabUnderTest.Model;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task PrivateNetwork_CopiesRestoresAndHandsOver_WhicheverVersionFoundedIt(int released)
    {
        var program = RepositoryFiles.Absolute("out/released/usr/lib/weightswarm/weightswarm");
        Prerequisites.Require(File.Exists(program), $"needs {program}, which tests/run --long daemons builds");
        var swarm = new Swarm();
        await using var lab = new LabUnderTest(swarm, await HubUnderTest.StartAsync());
        for (var node = 0; node < 3; node++)
            await swarm.AddNodesAsync(1, node == released ? new() { Program = program, IsReleased = true } : null);
        await swarm[0].AskAsync(
            "network", "create", "test", "--private", "--copies", "2", "--pace", "drill", "--domains", "node");
        await swarm.JoinAsync(swarm.Nodes.Skip(1));
        await swarm.DonateAsync(0, "50MB");
        await swarm.DonateAsync(1, "50MB");

        await lab.ReleaseAsync((LabUnderTest.Weights, ModelFolder.MiB), (LabUnderTest.Template, 100));
        var newest = await lab.ReleaseAsync((LabUnderTest.Template, 100));
        foreach (var node in swarm.Nodes)
        {
            await lab.WaitForMainAsync(node, newest);
            await swarm.WaitForCopyCountAsync(node, Model, 2);
            await lab.AssertRestoresAllAsync(node);
        }

        // Each version proves its copy to the other, whichever of them leaves.
        await swarm.DonateAsync(2, "50MB");
        await swarm[1].AskAsync("drain");
        await swarm.UntilAsync(async () => await Swarm.CountSlicesAsync(swarm[1]) == 0, "the drain", Model);
        foreach (var node in swarm.Nodes)
        {
            var peers = await node.AskAsync("peers");
            Assert.Empty(peers.GetProperty("bans").EnumerateArray());
            Assert.All(
                peers.GetProperty("peers").EnumerateArray(),
                peer => Assert.True(peer.GetProperty("score").GetInt32() >= 0, peer.ToString()));
        }
        await swarm[0].KillAsync();
        await lab.AssertRestoresAllAsync(swarm[2]);
    }
}
